#include <test/sim/seeds.hpp>

#include "cluster.hpp"
#include "detours.hpp"

namespace troupe::sim {

namespace {

using namespace std::chrono_literals;
using node_group = std::set<node_id>;

// Each way is cut by itself.
void cut_at_random(world& w) {
  w.net().heal_all();
  for (auto* a : w.nodes())
    for (auto* b : w.nodes())
      if (a != b && w.luck().one_in(4))
        w.net().cut(a->id(), b->id());
}

void disturb_links(cluster& c) {
  auto& luck = c.w.luck();
  for (int step = 0; step < 20; ++step) {
    auto& node = c.w.node(1 + luck.below(c.w.nodes().size()));
    auto partition = static_cast<partition_id>(luck.below(4));
    if (luck.one_in(5))
      cut_at_random(c.w);
    else if (luck.one_in(12))
      node.crash();
    else if (luck.one_in(3))
      c.w.move("a", partition, node.name());
    else
      node.start();
    c.keep_sending(node, partition, 40ms, 5);
    c.w.run_for(luck.between(20ms, 400ms));
  }
  for (auto* node : c.w.nodes())
    node->start();
}

bool is_connected_majority(world& w, const node_group& group) {
  auto is_direct = [&](node_id a, node_id b) {
    return w.net().has_path(a, b, {});
  };
  for (auto a : group)
    for (auto b : group)
      if (std::ranges::none_of(group, [&](node_id via) {
            return is_direct(a, via) && is_direct(via, b);
          }))
        return false;
  // Of every configuration that may be in force, or one change away.
  auto nodes = w.nodes();
  return nodes.size() - group.size() < (nodes.size() >= 5 ? 3 : 2);
}

node_group leave_a_majority(world& w) {
  for (;;) {
    cut_at_random(w);
    node_group group;
    for (auto* node : w.nodes())
      if (w.luck().one_in(4))
        w.isolate(node->id());
      else
        group.insert(node->id());
    if (is_connected_majority(w, group))
      return group;
  }
}

/// Returns the number of partitions that must serve.
std::size_t check_service(cluster& c, const node_group& group) {
  REQUIRE(c.w.leader());
  std::size_t count = 0;
  for (partition_id p = 0; p < 4; ++p) {
    auto is_inside = [&](node_id id) { return group.contains(id); };
    if (auto& replicas = c.row(p).replicas;
        replicas
        && std::cmp_less(std::ranges::count_if(replicas->nodes, is_inside),
                         c.map().replicas_min(c.region())))
      continue;
    ++count;
    for (auto id : group) {
      INFO("partition " << p << " through node " << id.value);
      auto message = c.w.reg().next_id();
      c.send(c.node(id), p);
      c.reach(
          [&] {
            return c.w.reg().was_processed(message)
                   && c.node(c.owner(p)).has_released(c.key(p));
          },
          1s);
    }
  }
  return count;
}

} // namespace

TEST_CASE("detours: a connected majority serves through each of its nodes "
          "[INV-DETOUR-4]",
          "[sim][detours]") {
  auto seeds = troupe::test::seeds_of(100, 20);
  std::size_t served = 0, taken = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto options = cluster::with(3 + seed % 4, 4, false, seed);
    if (seed % 5 > 0)
      options.region.durability = durability::replicated;
    if (seed % 5 == 1)
      options.region.copies_min = 3;
    cluster c{options};
    detours paths{c.w};
    disturb_links(c);
    auto group = leave_a_majority(c.w);
    c.w.run_for(10s);
    c.hold_promises();
    served += check_service(c, group);
    taken += paths.taken;
    c.w.net().heal_all(); // the other partitions must have lost nothing either
    c.w.expect_uneven();  // after the moves
    c.calm(60s);
  }
  CHECK(served >= 2 * (seeds.size() - 1));
  CHECK(taken >= seeds.size() - 1);
}

TEST_CASE("any three of five voters form a quorum, until one has been down for "
          "long [INV-COORD-15]",
          "[sim][scenario]") {
  auto options = cluster::with(5, 5, false);
  options.settings.voter_grace = 20s;
  cluster c{options};
  c.w.node(5).crash();
  c.w.run_for(5s);
  CHECK(c.w.leader()->core().members().voters.size() == 5);
  c.w.node(1).crash();
  c.w.node(2).crash();
  c.w.node(5).start();
  c.reach(
      [&] { return c.runs_without(node_id{1}) && c.runs_without(node_id{2}); },
      5s);
  c.w.run_for(21s);
  CHECK(c.w.leader()->core().members().voters.size() == 3);
}

} // namespace troupe::sim
