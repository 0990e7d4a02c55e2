// Healthy keys beside keys that misbehave, with crashes, splits and small
// limits.
#include <test/sim/seeds.hpp>

#include "troublemakers.hpp"

namespace probe {

using namespace std::chrono_literals;
using namespace troupe::entities;

namespace {

constexpr size_limits small_limits{.backlog_bytes = 12'000,
                                   .window_bytes = 16'000,
                                   .flow_bytes = 3000,
                                   .window_reserve_bytes = 8000,
                                   .step_bytes = 4000,
                                   .page_records = 4};
constexpr unsigned burst_items = 150; // the largest output of a handler

class bad_day {
public:
  explicit bad_day(std::uint64_t seed)
      : w_{seed,
           {.split = {20, 8000}, .sizes = small_limits, .batch_bytes = 3000}} {
    w_.observer = check_bounds;
  }

  void run() {
    for (int phase = 0; phase < 3; ++phase) {
      for (int i = 0; i < 40; ++i) {
        disturb();
        w_.run_round(20ms);
      }
      recover();
      misbehave();
      check_healthy_key();
    }
    troublemakers::are_active = false;
    while (trouble_.open_calls > 0)
      w_.run_for(1s);
    run_until_quiet(w_, 600);
    REQUIRE(trouble_.missing() == 0);
    for (unsigned i = 0; i < ledger::keys; ++i)
      REQUIRE(w_.record_of(ledger::key_of(i)).out_of_order() == 0);
  }

private:
  // A split logs each change twice. [INV-ENTITY-15]
  static void check_bounds(store& data, std::string_view entry) {
    if (data.window().memory()
        > small_limits.window_bytes + small_limits.window_reserve_bytes + 1000)
      FAIL("the window has " << data.window().memory() << " bytes");
    if (entry.size()
        > 2 * (small_limits.step_bytes + std::size_t{burst_items} * 180))
      FAIL("a log entry has " << entry.size() << " bytes");
    if (data.queues().lines().size() > 32)
      FAIL("there are " << data.queues().lines().size() << " lines");
  }

  void misbehave() {
    w_.calling_node = w_.random.below(world::nodes);
    auto key = "bad" + std::to_string(w_.random.below(3));
    switch (w_.random.below(9)) {
    case 0:
      for (unsigned i = 0; i < burst_items; ++i)
        trouble_.call(key, "slow");
      return;
    case 1:
      return trouble_.send(key, "snail", "slow", burst_items);
    case 2:
      return trouble_.send(key, "fan*", "slow", burst_items);
    case 3:
      return trouble_.send(key, "fees", "poison", burst_items);
    case 4:
      return trouble_.send_later(key, "fees", "poison", burst_items);
    case 5:
      return trouble_.send(key, "loop0", "loop", 1);
    case 6:
      return trouble_.call(key, "alarm");
    case 7:
      return trouble_.send("hangs", "", "", burst_items);
    default:
      return trouble_.send("fails", "", "", burst_items / 5);
    }
  }

  void disturb() {
    auto partition = static_cast<unsigned>(w_.random.below(w_.partitions()));
    auto choice = w_.random.below(50);
    if (choice < 3)
      misbehave();
    else if (choice < 6)
      w_.restart(partition);
    else if (choice < 7)
      w_.restart_node(partition % world::nodes);
    else if (choice < 8)
      w_.begin_split();
    else if (choice < 9)
      w_.lose_copy();
    else if (choice < 11)
      w_.delay_any();
    else if (choice < 14)
      w_.set_lagging(partition, choice == 11);
  }

  // Splits end although the trouble goes on.
  void recover() {
    w_.deliver_late();
    for (unsigned p = 0; p < w_.partitions(); ++p)
      w_.set_writable(p, true);
    for (int rounds = 0; w_.growth().is_splitting(); ++rounds) {
      REQUIRE(rounds < 2000);
      w_.run_round(100ms);
    }
    for (int i = 0; i < 4; ++i)
      w_.run_round(1s);
  }

  Record stored(const std::string& key) {
    Record record;
    REQUIRE(record.ParseFromString(
        std::string{w_.host_of(key).data().states().find(key).value_or("")}));
    return record;
  }

  // One burst takes at least 75 rounds. [INV-ENTITY-14]
  void check_healthy_key() {
    auto key = ledger::key_of(w_.random.below(ledger::keys));
    auto to = ledger::key_of(w_.random.below(ledger::keys));
    auto request = step(++last_id_, {to});
    request.set_timer_ms(1);
    request.set_work(true);
    w_.call<recorder>(key, request).then([](auto result) {
      REQUIRE(result.why().empty());
    });
    auto has = [&](auto& field) {
      return std::ranges::count(field, last_id_) == 1;
    };
    for (int rounds = 0; !has(stored(to).notes()) || !has(stored(key).rings())
                         || !has(stored(key).results());
         ++rounds) {
      INFO(stored(key).ShortDebugString());
      REQUIRE(rounds < 40);
      w_.run_round(5ms);
    }
  }

  world w_;
  troublemakers trouble_{w_};
  std::uint64_t last_id_ = 0;
};

} // namespace

TEST_CASE("isolation: healthy keys proceed, and memory stays bounded",
          "[sim][entity]") {
  for (auto seed :
       troupe::test::seeds_of(troupe::test::by_tier(400, 5000), 100)) {
    INFO(troupe::test::replay_of(seed));
    bad_day{seed}.run();
  }
}

} // namespace probe
