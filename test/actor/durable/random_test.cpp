// Crashes, moves, cuts and restored disks at random: each acknowledged event is
// there once, in its order.
#include <test/sim/seeds.hpp>

#include <algorithm>
#include <numeric>
#include <random>
#include <set>
#include <sstream>

#include "accounts.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

struct notes {
  std::string text;        // each followed by a blank
  std::size_t ballast = 0; // of what it saves, which then goes in pieces
};

/// Notes what it is told, and answers how many bytes it has. `Total{}` asks for
/// all of it.
caf::behavior notebook(stateful_partition<notes>* self) {
  self->on_event([=](const std::string&, const Add& event) {
    self->state.text += event.counter() + ' ';
    self->state.ballast = event.blob().size();
  });
  self->on_save([=] {
    return self->state.text + std::string(self->state.ballast / 2, '.');
  });
  self->on_load([=](std::string_view saved) {
    self->state.text = saved.substr(0, saved.find('.'));
  });
  return {
      [=](const std::string& key, const Add& what) {
        self->persist(key, what);
        return total(static_cast<std::int64_t>(self->state.text.size()));
      },
      [=](const std::string&, const Total&) {
        Add out;
        out.set_counter(self->state.text);
        return out;
      },
  };
}

struct said {
  std::string note;
  testing::answer answer;
};

void run(std::uint64_t seed) {
  std::mt19937_64 random{seed};
  auto any = [&](std::uint64_t n) { return random() % n; };
  testing::cluster_options options;
  options.seed = seed;
  options.settings.restart_hands_over = seed % 5 < 3;
  auto nodes = 1 + any(5);
  auto traits = [&] { // each third cluster has zones
    testing::node_traits out;
    if (seed % 3 == 0)
      out.labels["zone"] = std::to_string(any(3));
    return out;
  };
  std::generate_n(std::back_inserter(options.nodes), nodes, traits);
  cluster c{nodes, options};
  auto book = c.spawn_region("book", notebook,
                             {.partitions = 2,
                              .durability = durability::replicated,
                              .standby = seed % 2 == 0});
  c.settle();
  std::vector<said> all[2];
  std::uint64_t next = 0;
  std::vector<std::size_t> in(nodes); // all but those that left for good
  std::iota(in.begin(), in.end(), std::size_t{0});
  auto write = [&](std::size_t node) {
    for (auto n = any(6); n > 0 && c.running(node); --n) {
      auto p = static_cast<partition_id>(any(2));
      Add what;
      what.set_counter(std::to_string(++next));
      auto most = seed % 16 == 1 ? 3'000'000u : 20'000u;
      what.set_blob(std::string(any(4) == 0 ? any(most) : 0, 'x'));
      all[p].push_back(
          {what.counter(), book.request(node, to_partition{p, "k"}, what)});
    }
    c.run_for(std::chrono::microseconds{any(2000)});
  };
  std::set<std::size_t> copied;
  // One disk at a time, and another keeper is there to tell what it lacks.
  auto restore = [&](std::size_t node) {
    for (auto n : in)
      c.fill_disk(n, false);
    c.run_for(2s);
    if (copied.insert(node).second || any(2) == 0)
      c.copy_disk(node);
    write(in[any(nodes)]);
    c.run_for(std::chrono::microseconds{any(8000)});
    for (bool others = any(2) == 0; auto n : in)
      if (others || n == node)
        c.crash(n);
    c.restore_disk(node);
    auto late = nodes > 2 ? in[any(nodes)] : c.size();
    for (auto n : in)
      if (!c.running(n) && n != late)
        c.start(n);
    c.run_for(std::chrono::milliseconds{any(3000)});
    if (late < c.size() && !c.running(late))
      c.start(late);
    c.settle();
    c.run_for(2s);
  };
  for (int step = 0; step < 80; ++step) {
    auto node = in[any(nodes)];
    auto all_run = [&] {
      for (auto n : in)
        if (!c.running(n))
          return false;
      c.heal();
      c.settle();
      return true;
    };
    switch (any(21)) {
    case 0:
      if (c.running(node))
        c.crash(node);
      break;
    case 1:
      for (auto n : in)
        if (any(8) == 0 && c.running(n))
          c.crash(n);
      break;
    case 2:
    case 3:
      if (!c.running(node))
        c.start(node);
      break;
    case 4:
      if (nodes > 1 && c.running(node))
        c.isolate(node);
      break;
    case 5:
      c.heal();
      break;
    case 12: // what comes next may meet it on its way
      if (all_run())
        if (auto p = static_cast<partition_id>(any(2)); book.owner(p) != node)
          book.move(p, node);
      break;
    case 13:
      if (all_run())
        c.restart(node, std::chrono::milliseconds{any(200)});
      break;
    case 14: // another one takes its place
      if (nodes > 1 && c.size() < 8 && all_run()) {
        std::erase(in, node);
        in.push_back(c.add_node(traits()));
        c.stop(node);
      }
      break;
    case 15:
      if (auto other = in[any(nodes)]; other != node)
        c.cut(node, other);
      break;
    case 16:
      if (c.running(node)) {
        c.pause(node);
        c.run_for(std::chrono::milliseconds{any(2000)});
        c.resume(node);
      }
      break;
    case 17:
      c.fill_disk(node, any(3) == 0);
      break;
    case 6:
      c.run_for(std::chrono::milliseconds{any(3000)});
      break;
    case 18:
      c.copy_disk(node);
      copied.insert(node);
      break;
    case 19:
      if (nodes > 1 && all_run())
        restore(node);
      break;
    default:
      write(node);
    }
  }
  c.heal();
  for (auto n : in)
    if (!c.running(n))
      c.start(n);
  c.settle();
  auto reader = in[0];
  if (nodes > 2) { // there are three copies soon: one node may be lost for good
    c.run_for(2s);
    auto lost = any(nodes);
    reader = in[(lost + 1) % nodes];
    c.crash(in[lost]);
    c.settle();
  }
  INFO(c.picture());
  for (partition_id p : {0u, 1u}) {
    auto text = book.ask<Add>(reader, to_partition{p, "k"}, Total{}).counter();
    std::istringstream in{text};
    std::vector<std::string> has{std::istream_iterator<std::string>{in}, {}};
    INFO("partition " << p << " has " << text);
    auto sorted = has;
    std::sort(sorted.begin(), sorted.end());
    REQUIRE(std::adjacent_find(sorted.begin(), sorted.end()) == sorted.end());
    // How long the text was behind the note says where it must be.
    for (auto& [note, answer] : all[p]) {
      if (!answer.ready() || !answer.ok())
        continue;
      auto end = static_cast<std::size_t>(answer.get<Total>().value());
      INFO("note " << note << " was to end at " << end);
      REQUIRE(end <= text.size());
      REQUIRE(text.substr(0, end).ends_with(note + ' '));
    }
  }
}

} // namespace

TEST_CASE("durable: what was acknowledged is there once, whatever happened",
          "[actor][durable][random]") {
  for (auto seed : sim::seeds_of("TROUPE_DURABLE", 100, 50)) {
    INFO("TROUPE_DURABLE_SEED=" << seed << " runs this one alone");
    run(seed);
  }
}
