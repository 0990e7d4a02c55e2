// Stops among nodes that cannot all take each other's partitions.
#include <test/sim/seeds.hpp>

#include <algorithm>
#include <numeric>
#include <random>

#include "two_regions.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

testing::node_traits special() {
  return {.roles = {"vault"}, .labels = {{"gpu", "a"}}};
}

region_options by_role(std::uint32_t partitions = 1) {
  return {.partitions = partitions, .roles = {"vault"}};
}

region_options by_wish(std::uint32_t partitions = 1) {
  return {.partitions = partitions,
          .wants = {{"0", "gpu=a"}},
          .spill = never_spills};
}

} // namespace

TEST_CASE("unequal: the only owner of a durable partition lets others save",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {special(), {}, {}}},
                GENERATE(by_role(), by_wish()),
                {.partitions = 3}};
  c.stop_in_turn(GENERATE(std::vector<std::size_t>{2, 0, 1},
                          std::vector<std::size_t>{0, 1, 2}));
  c.check_money();
}

TEST_CASE("unequal: who saves as the last host gives up what lacks a keeper",
          "[actor][durable][restart]") {
  two_regions c{
      {.nodes = {special(), {}, {.roles = {"vault"}}}}, by_role(), by_wish(2)};
  c.stop(2);
  c.restart(0);
  c.run_for(2500ms);
  c.stop_in_turn({0, 1});
  c.check_money();
}

TEST_CASE("unequal: what runs again while its node asks to leave is saved",
          "[actor][durable][restart]") {
  two_regions c{
      {.seed = GENERATE(range(1U, 6U)), .nodes = {{}, {}, special()}},
      {.partitions = 1, .wants = {{"0", "no=such"}}, .spill = never_spills},
      by_wish()};
  c.stop(0, node::stop_kind::restart);
  c.stop(1);
  c.start(0);
  c.stop_in_turn({2});
  c.check_money();
}

TEST_CASE("unequal: the last host does not wait for a node that is drained",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {{}, {}, special()}}, by_role(), by_role()};
  c.drain(1);
  c.stop_in_turn({2});
  c.check_money();
}

TEST_CASE("unequal: nobody waits for the return of a node that was stopped",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {special(), {}, {.weight = 0}}}, {}, by_role()};
  c.stop_in_turn({0, 1});
  c.check_money();
}

TEST_CASE("unequal: the votes do not all go to one node that hosts nothing",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {special(), {}, {}, {}}}, by_role(), by_role()};
  c.stop_in_turn({0, 2, 1, 3});
  c.check_money();
}

TEST_CASE("unequal: a drain stops few of the partitions that could not start",
          "[actor][durable][restart]") {
  testing::cluster_options how{.nodes = {{}, {}, {}}};
  how.settings.moves_max = 1;
  two_regions c{how, {.partitions = 12, .copies_min = 3}, {.partitions = 1}};
  c.crash(2);
  c.run_for(3s);
  c.drain(0);
  c.run_for(8s);
  int running = 0;
  for (partition_id p = 0; p < 12; ++p)
    if (c.bank().owner(p) == 0 && c.bank().stage(p) == stage::running)
      ++running;
  CHECK(running >= 3);
}

TEST_CASE("unequal: what a stop has given up does not come back to it",
          "[actor][durable][restart][long]") {
  auto durable = by_wish(4);
  durable.roles = special().roles;
  two_regions c{{.seed = GENERATE(range(1U, 13U)),
                 .delay_max = 8ms,
                 .disk_delay_max = 8ms,
                 .nodes = {special(), {.roles = {"vault"}}, {}}},
                durable,
                {.partitions = 3}};
  c.stop(0);
  for (partition_id p = 0; p < 4; ++p)
    c.bank().tell(2, to_partition{p, "bob"}, add(1));
  c.run_for(2s);
  c.stop_in_turn({1, 2});
  c.check_money();
}

TEST_CASE("unequal: a replacement takes the durable partitions at once",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {special(), {}, {}, {}}}, by_wish(), by_wish()};
  c.stop(0);
  auto next = c.add_node(special());
  c.run_for(3s);
  CHECK(c.bank().owner(0) == next);
  c.check_money();
}

TEST_CASE("unequal: a stop waits for the majority that a restart brings back",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {{}, {}, {}}}, {.partitions = 1}, {.partitions = 4}};
  c.stop(2);
  c.stop(0, node::stop_kind::restart);
  c.run_for(5s);
  auto began = c.now();
  if (GENERATE(false, true)) {
    c.start(0);
    c.stop(1, GENERATE(node::stop_kind::drain, node::stop_kind::restart));
    c.check_money();
  } else {
    c.stop(1);
    CHECK(c.now() - began < cluster_settings{}.restart_grace);
  }
}

TEST_CASE("unequal: starts that lack a keeper hold up no other moves",
          "[actor][durable][restart]") {
  testing::cluster_options how{.seed = GENERATE(range(1U, 6U)),
                               .nodes = {{}, {}, {}}};
  how.settings.moves_max = 1;
  two_regions c{how, {.partitions = 2, .copies_min = 3}, {.partitions = 2}};
  c.stop_in_turn({1, 0});
  c.check_money();
}

TEST_CASE("unequal: a rest is not called off for a drained node that runs",
          "[actor][durable][restart]") {
  auto in = [](const char* zone, std::uint32_t weight = 100) {
    return testing::node_traits{.labels = {{"zone", zone}}, .weight = weight};
  };
  two_regions c{{.nodes = {in("east"), in("west"), in("west", 0)}},
                {.partitions = 4},
                {.partitions = 4}};
  c.drain(2);
  c.add_node();
  c.stop_in_turn({1, 0});
  CHECK(std::ranges::count(c.events(), "called off", &event::cause) == 0);
  c.stop_in_turn({3});
  c.check_money();
}

TEST_CASE("unequal: a long pause does not keep the node that it leads to",
          "[actor][durable][restart]") {
  testing::cluster c{3};
  auto slow = c.spawn_region(
      "slow",
      [](stateful_partition<caf::response_promise>* self) -> caf::behavior {
        return {[=](const std::string&, int) {
          return self->state = self->make_response_promise();
        }};
      },
      {.partitions = 1, .disposable = true});
  c.settle();
  auto owner = slow.owner(0).value_or(0);
  slow.request(owner, "a", 1);
  slow.move(0, (owner + 1) % 3);
  auto began = c.now();
  c.stop((owner + 1) % 3);
  CHECK(c.now() - began < cluster_settings{}.move_step + 2s);
}

TEST_CASE("unequal: a parked partition does not make a rest last",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {{}, {}, {}}}, by_wish(), {.partitions = 3}};
  c.bank().move(0, 1);
  c.settle();
  c.stop(1);
  c.run_for(40s);
  c.stop(2);
  c.check_money();
  REQUIRE_FALSE(c.bank().owner(0));
  auto before = static_cast<std::ptrdiff_t>(c.events().size());
  c.stop(2, node::stop_kind::restart);
  c.run_for(cluster_settings{}.restart_grace + 2s);
  CHECK(std::ranges::count(c.events().begin() + before, c.events().end(),
                           "did not return from its restart", &event::cause)
        == 1);
}

TEST_CASE("unequal: copies spread to a zone as soon as that is back",
          "[actor][durable][restart][long]") {
  const testing::node_traits west{.labels = {{"zone", "west"}}};
  two_regions c{
      {.seed = GENERATE(range(1U, 6U)), .nodes = {west, {}, west, west}},
      {.partitions = 6},
      {.partitions = 4}};
  c.bank().move(1, 2);
  c.pause(1);
  for (int i = 0; i < 32; ++i) {
    for (partition_id p = 0; p < 6; ++p)
      c.bank().tell(0, to_partition{p, "bob"}, add(1));
    c.run_for(250ms);
  }
  c.resume(1);
  c.run_for(60s);
  for (partition_id p = 0; p < 6; ++p)
    CHECK(std::ranges::count(c.bank().keepers(p), 1) == 1);
}

namespace {

/// Draws nodes and regions. Node 0 can host every region.
class unequal_draw {
public:
  explicit unequal_draw(std::uint64_t seed) : luck_(seed) {}

  std::uint32_t below(std::size_t n) {
    return static_cast<std::uint32_t>(luck_() % n);
  }

  testing::cluster_options nodes() {
    testing::cluster_options out{.seed = luck_()};
    out.nodes.resize(2 + below(5));
    for (auto& one : out.nodes) {
      const bool is_first = &one == out.nodes.data();
      if (is_first || below(2) == 0)
        one.roles = special().roles;
      if (below(3) == 0)
        one.labels = special().labels;
      if (!is_first && below(7) == 0)
        one.weight = 0;
      one.reserved = !is_first && below(6) == 0;
    }
    if (below(4) == 0)
      out.settings.moves_max = 1;
    return out;
  }

  region_options region() {
    auto partitions = 1 + below(6);
    auto out = below(2) == 0 ? by_wish(partitions)
                             : region_options{.partitions = partitions};
    if (below(3) == 0)
      out.roles = special().roles;
    return out;
  }

  two_regions cluster() {
    auto durable = region();
    auto how = nodes();
    auto disks = std::ranges::count_if(how.nodes, [&](const auto& one) {
      return one.weight > 0 && std::ranges::includes(one.roles, durable.roles);
    });
    durable.copies_min =
        std::min(1 + below(3), static_cast<std::uint32_t>(disks));
    return {how, durable, region()};
  }

  std::vector<std::size_t> order(std::size_t nodes) {
    std::vector<std::size_t> out(nodes);
    std::iota(out.begin(), out.end(), 0);
    std::ranges::shuffle(out, luck_);
    return out;
  }

private:
  std::mt19937_64 luck_;
};

} // namespace

TEST_CASE("unequal: all stop in any order, soon, and lose nothing",
          "[actor][durable][restart]") {
  for (auto seed : troupe::test::seeds_of(100, 20)) {
    INFO(troupe::test::replay_of(seed));
    unequal_draw draw{seed};
    auto c = draw.cluster();
    for (auto node : draw.order(c.size())) {
      c.stop_in_turn({node});
      c.run_for(1ms * draw.below(draw.below(2) == 0 ? 20 : 2000));
    }
    c.check_money();
  }
}

TEST_CASE("unequal: stops that overlap under load lose nothing",
          "[actor][durable][restart]") {
  for (auto seed : troupe::test::seeds_of(100, 20)) {
    INFO(troupe::test::replay_of(seed));
    unequal_draw draw{seed};
    auto c = draw.cluster();
    auto all = draw.order(c.size());
    for (auto node : all) {
      c.pay(all.back());
      c.request_stop(node);
      c.run_for(1ms * draw.below(draw.below(2) == 0 ? 20 : 300));
    }
    auto runs = [&](auto node) { return c.running(node); };
    c.run_until([&] { return std::ranges::none_of(all, runs); },
                cluster_settings{}.restart_grace);
    c.check_money();
  }
}
