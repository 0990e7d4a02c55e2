// Slow subscribers, floods and the limits.
#include "beats.hpp"

#include <test/expose.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::test {
TROUPE_FIELD(machines_of, testing::cluster, impl_)
} // namespace troupe::test

using namespace beats;

namespace {

troupe::region_meter& meter_of(band& c, std::size_t node) {
  return *troupe::field<troupe::test::machines_of>(
              static_cast<troupe::testing::cluster&>(c))
              ->live(node)
              .plane()
              .find(c.region.name())
              ->meter;
}

void read_again(heard& who) {
  who.reads = true;
  caf::anon_send(who.handle(), caf::ok_atom::value);
}

} // namespace

TEST_CASE(
    "limits: a subscriber that does not read delays nobody, and gets a gap",
    "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::entity)};
  auto home = c.node(1);
  auto slow = c.listen(home, "slow"), fast = c.listen(home, "fast");
  slow->reads = false;
  for (int i = 0; i < 60; ++i) {
    c.send(beat(10, 10'000)).value();
    if (i == 30) {
      c.region.move(0u, c.node(2));
      c.settle(); // local asks take no time, and could fill the queue at once
    }
  }
  c.check_complete(*fast);
  CHECK(fast->gaps == 0);
  CHECK(slow->publications == 0);

  read_again(*slow);
  c.check_complete(*slow);
  CHECK(slow->publications <= 10);
  CHECK(slow->gaps == 1);
  CHECK(c.changes() == names{"+slow", "+fast"});
  CHECK(meter_of(c, home).gaps == 1);
}

TEST_CASE("limits: a subscriber that is a little behind misses nothing",
          "[actor][topic]") {
  band c{kind::memory};
  auto ann = c.listen(c.node(1));
  ann->reads = false;
  c.send(beat(10'000)).value();
  c.run_for(1s);
  read_again(*ann);
  c.check_complete(*ann);
  CHECK(ann->publications == 10'000);
}

TEST_CASE("limits: a node sheds its oldest backlogs", "[actor][topic]") {
  band c{kind::memory, 4};
  auto fast = c.listen(1, "fast", "0");
  std::vector<heard_ptr> slow;
  for (int i = 0; i < 30; ++i) { // each stays below its own limit
    slow.push_back(c.listen(1, "slow", std::to_string(i)));
    slow.back()->reads = false;
    for (int j = 0; j < 6; ++j)
      c.send(beat(1, 500'000), slow.back()->key).value();
  }
  c.run_for(1s);
  for (auto& one : slow) {
    read_again(*one);
    c.check_complete(*one);
  }
  CHECK(slow.front()->gaps == 1);
  CHECK(slow.back()->gaps == 0);
  CHECK(fast->gaps == 0);
}

TEST_CASE("limits: a full queue ends the session of the slowest node only",
          "[actor][topic]") {
  band c{kind::memory};
  auto owner = c.node(0);
  auto slow = c.listen(c.node(1), "slow"), fast = c.listen(c.node(2), "fast");
  c.pause(slow->node);
  for (int i = 0; i < 10; ++i) {
    c.via(owner).ask<drum>("k", beat(1, 1'000'000)).get().value();
    c.run_for(10ms);
    CHECK(meter_of(c, owner).publication_bytes <= 4u << 20);
  }
  c.resume(slow->node);
  c.check_complete(*slow);
  c.check_complete(*fast);
  CHECK(slow->gaps == 1);
  CHECK(fast->gaps == 0);
}

TEST_CASE("limits: the queues of a node's partitions are bounded together",
          "[actor][topic]") {
  troupe::testing::cluster_options options;
  options.nodes = {{}, {.weight = 0}, {.weight = 0}};
  band c{kind::memory, 64, options};
  std::vector<heard_ptr> all;
  for (int i = 0; i < 100; ++i)
    all.push_back(c.listen(1, "slow", std::to_string(i)));
  c.pause(1);
  std::uint64_t most = 0;
  for (auto& one : all) {
    c.via(0).ask<drum>(one->key, beat(1, 1'000'000)).get().value();
    most = std::max<std::uint64_t>(most, meter_of(c, 0).publication_bytes);
  }
  CHECK(most > 60u << 20);
  CHECK(most < 90u << 20);
  c.resume(1);
  for (auto& one : all)
    c.check_complete(*one);
}

TEST_CASE("limits: a stalled node goes before the queues of a node are full",
          "[actor][topic]") {
  troupe::testing::cluster_options options;
  options.nodes = {{}, {.weight = 0}, {.weight = 0}};
  options.settings = *troupe::settings_preset("wan");
  band c{kind::memory, 64, options};
  auto healthy = c.listen(2);
  for (int i = 0; i < 70; ++i)
    c.listen(1, "slow", std::to_string(i));
  c.pause(1);
  for (int i = 0; i < 70; ++i) {
    c.via(0).ask<drum>(std::to_string(i), beat(1, 1'000'000)).get().value();
    c.run_for(50ms);
  }
  CHECK(meter_of(c, 0).publication_bytes < 40u << 20);
  c.via(0).ask<drum>("k", beat(3, 1'000'000)).get().value();
  c.run_for(100ms);
  CHECK(healthy->publications == 3);
}

TEST_CASE("limits: large welcomes take turns", "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::entity)};
  std::vector<heard_ptr> all{c.listen(1)};
  auto request = follow("ann");
  request.set_welcome_bytes(1'000'000);
  for (int i = 0; i < 30; ++i)
    all.push_back(c.begin_listening(i % 3, "k", request));
  c.run_for(5s);
  for (auto& one : all) {
    CHECK(one->is_live);
    CHECK(one->gaps == 0);
  }
}

TEST_CASE("limits: polls pass a full mailbox", "[actor][topic]") {
  troupe::testing::cluster_options options;
  options.settings.stream_messages_max = 1000;
  options.settings.mailbox_messages_max = 1000;
  options.delay_min = options.delay_max = 0ms;
  band c{kind::memory, 1, options};
  auto home = c.node(0);
  auto ann = c.listen(home);
  c.run_for(1s);
  for (int i = 0; i < 1100; ++i) // more than the queue takes
    c.post(home, beat(1, 10'000));
  c.run_for(2s);
  c.check_complete(*ann);
  CHECK(ann->publications >= 900);
  CHECK(ann->gaps == 0);
}

TEST_CASE("limits: a partition and a node refuse further subscriptions at once",
          "[actor][topic][long]") {
  bool fills_node = GENERATE(false, true);
  band c{kind::memory, fills_node ? 8u : 1u};
  std::size_t limit = fills_node ? 262'144 : 65'536, welcomes = 0;
  auto actor = c.system(1).spawn([&]() -> caf::behavior {
    return {[&](const std::string&, const Welcome&) { ++welcomes; }};
  });
  for (std::size_t i = 0; i < limit; ++i)
    c.via(1).subscribe<drum>(actor, std::to_string(i), Follow{});
  c.run_until([&] { return welcomes == limit; });
  auto began = c.now();
  auto refused = c.listen(1);
  CHECK(refused->ending.code == errc::overloaded);
  CHECK_THAT(refused->ending.why, has_text(std::to_string(limit)));
  CHECK(c.now() - began < 100ms);
  caf::anon_send_exit(actor, caf::exit_reason::kill);
  c.run_for(10s);
  CHECK(c.listen(1)->is_live);
  CHECK(meter_of(c, 1).subscriptions == 1);
}

TEST_CASE("limits: the meters follow subscriptions and moves",
          "[actor][topic]") {
  band c{kind::memory};
  auto first = c.node(0), home = c.node(1), next = c.node(2);
  auto ann = c.listen(home), bob = c.listen(home);
  c.send(beat(3)).value();
  c.run_for(1s);
  CHECK(meter_of(c, first).publications.value() == 3);
  CHECK(meter_of(c, first).subscribers == 2);
  CHECK(meter_of(c, first).publication_bytes == 0);
  CHECK(meter_of(c, home).subscriptions == 2);
  CHECK(meter_of(c, home).deliveries == 8);
  c.region.move(0u, next);
  c.leave(*bob);
  c.run_for(1s);
  CHECK(meter_of(c, first).subscribers == 0);
  CHECK(meter_of(c, next).subscribers == 1);
  CHECK(meter_of(c, home).subscriptions == 1);
  c.region.suspend(0);
  c.run_for(20s);
  CHECK(meter_of(c, home).stalled_sessions == 1);
  c.region.resume(0);
  c.run_for(10s);
  CHECK(meter_of(c, home).stalled_sessions == 0);
}
