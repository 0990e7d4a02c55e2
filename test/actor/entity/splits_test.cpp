#include <set>

#include <test/sim/seeds.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

std::string numbered_key(int i) {
  return "key" + std::to_string(i);
}

void fill_keys(probed_cluster& c, int count) {
  int open = count;
  for (int i = 0; i < count; ++i)
    c.call<recorder>(numbered_key(i), step(1)).then([&](auto reply) {
      open -= bool{reply};
    });
  c.run_until([&] { return open == 0; });
}

void finish_growth(probed_cluster& c) {
  c.run_until([&] { return !c.probes.is_growing(); });
}

} // namespace

TEST_CASE(
    "split: timers, recorded replies and parked messages follow their keys",
    "[actor][entity]") {
  auto durability =
      GENERATE(troupe::durability::replicated, troupe::durability::none);
  probed_cluster c{{.partitions = 1, .durability = durability},
                   without_cache()};
  constexpr int keys = 16;
  auto ask_once = [&](int i) {
    auto request = step(1, {numbered_key(i)});
    request.set_timer_ms(30'000);
    return c.call<recorder>(numbered_key(i), request)
        .idempotency_key("once")
        .get();
  };
  {
    broken_handlers broken;
    for (int i = 0; i < keys; ++i)
      REQUIRE(ask_once(i));
    c.probes.grow_to(5);
    finish_growth(c);
  }
  if (durability == troupe::durability::replicated) {
    checkpoint_all(c);
    c.crash_all();
  }
  c.run_for(40s);
  std::set<troupe::partition_id> used;
  for (int i = 0; i < keys; ++i) {
    CHECK(ask_once(i)->steps() == 1);
    auto record = c.read(numbered_key(i));
    CHECK(ids_in(record.steps()) == ids{1});
    CHECK(ids_in(record.notes()) == ids{1});
    CHECK(ids_in(record.rings()) == ids{1});
    used.insert(c.probes.partition_of(numbered_key(i)));
  }
  CHECK(used.size() == 5);
}

TEST_CASE("split: messages to partition actors arrive once and in order",
          "[actor][entity]") {
  bool is_absent = GENERATE(false, true);
  probed_cluster c{{.partitions = 1}};
  std::map<std::string, ids> sent, received;
  troupe::region_options options{.partitions = 1};
  if (is_absent)
    options.roles = {"absent"};
  auto actors = c.spawn_region(
      "actors",
      [&](troupe::partition*) -> caf::behavior {
        return {[&](const std::string& key, const Note& note) {
          received[key].push_back(note.id());
        }};
      },
      options);
  c.run_for(1s);
  c.probes.grow_to(4);
  for (int id = 1; c.probes.is_growing(); ++id) {
    REQUIRE(id < 3000);
    auto request = step(id);
    request.set_target("actors");
    sent[numbered_key(id % 16)].push_back(id);
    c.tell<recorder>(numbered_key(id % 16), request);
    c.run_for(is_absent ? 20ms : 2ms);
  }
  actors.set_roles({});
  c.run_until([&] { return received == sent; });
  c.run_for(20s);
  CHECK(received == sent);
}

TEST_CASE("split: a scan returns each key once [INV-SPLIT-7]",
          "[actor][entity]") {
  constexpr int keys = 4500;
  probed_cluster c{{.partitions = 2}};
  fill_keys(c, keys);
  std::multiset<std::string> seen;
  std::string cursor;
  std::uint32_t target = 2;
  do {
    auto page = c.scan<recorder>({}, cursor).get().value();
    for (auto& [key, state] : page.entries)
      seen.insert(key);
    cursor = page.next;
    c.probes.grow_to(target += 3);
    c.run_until([&] { return c.probes.partitions() == target; });
  } while (!cursor.empty());
  CHECK(seen.size() == keys);
  CHECK(std::set(seen.begin(), seen.end()).size() == keys);
  for (auto* invalid : {"x", "2.9", "2.1-3.0.", "2.1-4.4.", "2.1-4.0.f"})
    CHECK(c.scan<recorder>({}, invalid).get().code()
          == errc::malformed_message);
}

TEST_CASE("split: a feed continues in order, through crashes",
          "[actor][entity]") {
  for (auto seed : troupe::test::slow_seeds_of(200, 40)) {
    INFO(troupe::test::replay_of(seed));
    troupe::raft::random_engine random{seed};
    probed_cluster c{{.partitions = 1}, {.seed = seed}};
    troupe::testing::stream feed{c, "steps", c.probes};
    c.settle();
    c.probes.grow_to(6);
    std::map<std::string, ids> expected;
    for (std::uint64_t id = 1; id <= 400; ++id) {
      auto key = numbered_key(static_cast<int>(random.below(12)));
      expected[key].push_back(id);
      feed.publish(key, step(id));
      c.run_for(1us * random.below(6000));
      if (auto node = random.below(3); random.below(150) == 0) {
        c.crash(node);
        c.start(node);
      } else if (random.below(60) == 0) {
        c.slow_disk(node, 1ms * random.below(2) * 60);
      }
    }
    if (seed % 2 == 0)
      c.crash_all();
    finish_growth(c);
    feed.finish();
    for (auto& [key, steps] : expected)
      REQUIRE(ids_in(c.read(key).steps()) == steps);
  }
}

TEST_CASE("split: a message that reaches the other half is forwarded",
          "[actor][entity]") {
  probed_cluster c{{.partitions = 1}};
  c.probes.grow_to(2);
  finish_growth(c);
  auto other = 1 - c.probes.partition_of("a");
  auto& node = troupe::field<troupe::test::cluster_parts>(c)->live(0);
  auto& plane = node.actors().plane();
  plane.sender().accept_at(*plane.find("probe"), other,
                           caf::make_mailbox_element(nullptr,
                                                     caf::make_message_id(), {},
                                                     std::string{"a"}, step(7)),
                           nullptr, {});
  c.run_for(100ms);
  CHECK(ids_in(c.read("a").steps()) == ids{7});
}

TEST_CASE("split: by default a region grows with its nodes, up to its limit",
          "[actor][entity]") {
  probed_cluster c{{.grows_to = 24}};
  c.run_for(5s);
  CHECK(c.probes.partitions() == 16);
  fill_keys(c, 100);
  c.add_node();
  c.add_node();
  c.run_until([&] { return c.probes.partitions() == 24; });
  finish_growth(c);
  c.crash_all(); // the program still says 16
  c.run_for(5s);
  CHECK(c.probes.partitions() == 24);
  for (int i = 0; i < 100; ++i)
    CHECK(c.read(numbered_key(i)).steps_size() == 1);
  CHECK_THROWS_WITH(c.probes.grow_to(16), has_text("cannot shrink"));
}

} // namespace probe
