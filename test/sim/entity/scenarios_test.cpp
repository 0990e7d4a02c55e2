#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;
using namespace std::string_view_literals;
using troupe::errc;
using troupe::entities::typed_api;

namespace {

const auto k0 = key_in(0), k1 = key_in(1), k2 = key_in(2), k3 = key_in(0, 1);

struct old_recorder : troupe::entity<old_recorder, OldRecord> {
  static constexpr auto name = "probe";
  using api = troupe::messages<Step>;
  void on(const Step& m) { edit().add_steps(m.id()); }
};

errc send_large(world& w, const std::string& from,
                const std::vector<std::string>& route) {
  auto request = step(1, route);
  request.set_note_bytes(900'000);
  return w.call<recorder>(from, request).get().code();
}

int accepted_until_overload(world& w, const std::string& from,
                            const std::vector<std::string>& route) {
  int count = 0;
  while (count < 30 && send_large(w, from, route) == errc::none)
    ++count;
  REQUIRE(send_large(w, from, route) == errc::overloaded);
  return count;
}

} // namespace

TEST_CASE("entities: two full outboxes do not wait for each other "
          "[INV-ENTITY-8]",
          "[sim][entity]") {
  world w{1};
  w.set_writable(1, false);
  auto there = accepted_until_overload(w, k0, {k1, k0});
  w.set_writable(0, false);
  w.set_writable(1, true);
  w.calling_node = 1;
  auto back = accepted_until_overload(w, k1, {k0, k1});
  w.set_writable(0, true);
  run_until_quiet(w);
  CHECK(there == 6); // one in the window, and 4 MiB in its queue
  CHECK(w.record_of(k0).notes_size() == there + back);
  CHECK(w.record_of(k1).notes_size() == there + back);
}

TEST_CASE("entities: backpressure reaches the callers of a chain",
          "[sim][entity]") {
  world w{1};
  std::optional<broken_handlers> broken;
  SECTION("the last partition is stuck") {
    w.set_writable(2, false);
  }
  SECTION("an inbox is full") {
    broken.emplace();
  }
  auto count = accepted_until_overload(w, k0, {k1, k2});
  CHECK(w.call<recorder>(k0, step(2, {k3})).get());
  broken.reset();
  w.set_writable(2, true);
  run_until_quiet(w);
  CHECK(w.record_of(k2).notes_size() == count);
}

TEST_CASE(
    "entities: an older release keeps unknown fields, messages and timers",
    "[sim][entity]") {
  world w{1};
  w.set_writable(1, false);
  auto first = step(1, {k1});
  first.set_timer_ms(1000);
  REQUIRE(w.call<recorder>(k0, first).get());
  w.deploy(typed_api<old_recorder>::type());
  w.set_writable(1, true);
  REQUIRE(w.call<old_recorder>(k0, step(2)).get());
  CHECK(w.call<recorder>(k0, Read{}).get().code() == errc::unknown_type);
  w.run_for(2s);
  CHECK(w.host_of(k0).data().queues().inbox_of(k0));
  CHECK(w.host_of(k1).data().queues().inbox_of(k1));
  w.deploy(typed_api<recorder>::type());
  run_until_quiet(w);
  auto record = w.record_of(k0);
  CHECK(ids_in(record.steps()) == ids{1, 2});
  CHECK(record.sent().at(k1) == 1);
  CHECK(ids_in(record.rings()) == ids{1});
  CHECK(ids_in(w.record_of(k1).notes()) == ids{1});
}

TEST_CASE("entities: a node refuses calls beyond its queue's limit",
          "[sim][entity]") {
  world w{1};
  auto large = step(1);
  (*large.mutable_extra())[""].resize(1'000'000);
  std::map<errc, int> results;
  for (int i = 0; i < 40; ++i)
    w.call<recorder>(k0, large).then([&](auto x) { ++results[x.code()]; });
  CHECK(results[errc::overloaded] == 7);
  CHECK(w.call<recorder>(k1, large).get());
  CHECK(results[errc::none] == 33);
}

TEST_CASE("splits: the child's messages do not overtake the parent's "
          "[INV-SPLIT-5]",
          "[sim][entity]") {
  // With some seeds, the two are on different nodes.
  world w{GENERATE(range(1U, 17U))};
  constexpr unsigned child = world::initial_partitions;
  std::string moving = "a";
  while (troupe::partition_of(moving, 2 * child) != child)
    moving += 'a';
  auto run = [&] {
    for (int i = 0; i < 300; ++i)
      w.run_for(10ms);
  };
  w.begin_split();
  w.set_writable(child, false); // delays the switch
  w.set_writable(1, false);     // delays the messages
  run();
  REQUIRE(w.call<recorder>(moving, step(1, {k1})).get());
  w.set_writable(child, true);
  run();
  REQUIRE(w.growth().phase == troupe::split_phase::none);
  REQUIRE(w.call<recorder>(moving, step(2, {k1})).get());
  w.set_writable(1, true);
  run();
  CHECK(w.record_of(k1).notes_size() == 2);
  CHECK(w.record_of(k1).out_of_order() == 0);
}

} // namespace probe
