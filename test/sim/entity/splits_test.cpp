#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;

static void run_split(world& w) {
  w.begin_split();
  for (int rounds = 0; w.growth().is_splitting(); ++rounds) {
    REQUIRE(rounds < 2000);
    w.run_for(100ms);
  }
}

TEST_CASE("splits: undeliverable messages stop no split, and keep their order",
          "[sim][entity]") {
  constexpr unsigned senders = 8;
  world w{GENERATE(range(1u, 6u))};
  auto receiver = key_in(2);
  auto send_all = [&] {
    for (unsigned i = 0; i < senders; ++i)
      REQUIRE(w.call<recorder>(key_in(0, i), step(1, {receiver})).get());
  };
  w.set_writable(2, false);
  send_all();
  run_split(w);
  send_all();
  w.restart(0); // its messages now queue behind those of its child
  w.set_writable(2, true);
  run_until_quiet(w);
  CHECK(w.record_of(receiver).notes_size() == 2 * senders);
  CHECK(w.record_of(receiver).out_of_order() == 0);
}

TEST_CASE("splits: large inboxes take many small entries [INV-SPLIT-9]",
          "[sim][entity]") {
  constexpr unsigned keys = 40, copies = 3;
  world w{1};
  {
    broken_handlers broken;
    for (unsigned i = 0; i < copies * keys; ++i) {
      auto request = step(1, {key_in(0, i % keys)});
      request.set_note_bytes(100'000);
      REQUIRE(w.call<recorder>(key_in(1), request).get());
    }
    std::size_t largest = 0;
    w.observer = [&](auto&, auto entry) {
      largest = std::max(largest, entry.size());
    };
    run_split(w);
    w.observer = nullptr;
    CHECK(largest < 2u << 20);
  }
  run_until_quiet(w);
  for (unsigned i = 0; i < keys; ++i) {
    CHECK(w.record_of(key_in(0, i)).notes_size() == copies);
    CHECK(w.record_of(key_in(0, i)).out_of_order() == 0);
  }
}

TEST_CASE("splits: many large cursors take many small entries [INV-SPLIT-9]",
          "[sim][entity]") {
  world w{1};
  auto request = step(1);
  request.set_ballast_bytes(200'000);
  REQUIRE(w.call<recorder>(key_in(0), request).get());
  for (int client = 0; client < 40; ++client) {
    w.restart_node(0);
    REQUIRE(
        w.call<recorder>(key_in(0), Read{}).idempotency_key("stored").get());
  }
  std::size_t largest = 0, sum = 0;
  w.observer = [&](auto&, auto entry) {
    largest = std::max(largest, entry.size());
    sum += entry.size();
  };
  w.begin_split();
  while (sum < 2'000'000 && w.growth().is_splitting())
    w.run_for(100ms);
  w.restart(0);
  run_until_quiet(w);
  CHECK(sum > 16'000'000);
  CHECK(largest < 2u << 20);
}

} // namespace probe
