// Timers and subscriptions of partition actors under random moves, rollbacks,
// restarts and crashes.
#include "followers.hpp"

#include <random>

#include <test/sim/seeds.hpp>

using namespace alarms;

namespace {

class random_life {
public:
  random_life(std::uint64_t seed, bool is_durable, bool crashes)
      : random_(seed), crashes_(crashes), c_(is_durable, 3, seed) {
    auto options = is_durable ? durable : in_memory;
    options.partitions = 3;
    options.roles = {"bells"};
    regions_ = {c_.bells, c_.spawn_region<follower_actor>(options, seen_),
                c_.spawn_region<beats::drum_actor>(options)};
    beats::fails_to_start = beats::fails_to_stop = false;
    c_.settle();
    for (int n = 0; n < keys; ++n)
      c_.via(3).ask<follower>(key_of(n), beats::follow("ann")).get().value();
    c_.run_for(1s);
  }

  void run() {
    for (int round = 0; round < 8; ++round) {
      work(10);
      strike();
    }
    c_.settle();
    c_.run_for(40s);
    check();
  }

private:
  static constexpr int keys = 6;
  static std::string key_of(int number) { return std::to_string(number); }
  int below(int end) { return static_cast<int>(random_() % end); }

  void work(int steps) {
    for (; steps > 0; --steps) {
      auto name = key_of(below(keys)) + "/" + std::to_string(timers_.size());
      auto next = arm(name, milliseconds{below(8000)});
      next.set_waits(below(3) == 0);
      next.mutable_ring()->set_sleep_ms(below(500));
      auto key = "t" + std::to_string(timers_.size()) + ".";
      timers_[key] = false;
      c_.via(3).ask<bell>(key, next).timeout(2min).then(
          [this, key](const reply<void>& set) { timers_[key] = bool{set}; });
      c_.via(3).tell<beats::drum>(key_of(below(keys)),
                                  beats::beat(1 + below(5)));
      c_.run_for(milliseconds{below(4) == 0 ? below(200) : below(3)});
    }
  }

  void move_some() {
    for (auto& region : regions_)
      try {
        region.move(static_cast<troupe::partition_id>(below(3)), below(3));
      } catch (const troupe::testing::refused&) { // it is there, or under way
      }
  }

  void strike() {
    auto node = static_cast<std::size_t>(below(3));
    switch (below(crashes_ ? 6 : 4)) {
    case 0:
      move_some();
      break;
    case 1: // the moves are rolled back
      bells_fail_to_stop = seen_->fails_to_save = true;
      move_some();
      work(10);
      c_.run_for(20s);
      bells_fail_to_stop = seen_->fails_to_save = false;
      break;
    case 2:
      c_.drain(node);
      work(20);
      c_.undrain(node);
      break;
    case 3:
      c_.request_stop(node, troupe::node::stop_kind::restart);
      while (c_.running(node))
        work(1);
      work(10);
      c_.start(node);
      break;
    default:
      move_some();
      work(below(4));
      c_.crash(node);
      work(10);
      c_.start(node);
    }
    work(10);
    c_.settle();
  }

  void check() {
    int set = 0;
    for (auto& [key, is_set] : timers_) {
      CAPTURE(key, is_set);
      auto rung = c_.rung(key);
      REQUIRE(rung <= 1);
      REQUIRE((rung == 1 || !is_set));
      set += is_set;
    }
    CHECK(set > 100);
    for (int n = 0; n < keys; ++n) {
      CAPTURE(n);
      auto& stream = seen_->streams[key_of(n)];
      auto board = *c_.via(3).ask<beats::drum>(key_of(n), beats::Look{}).get();
      CHECK(stream.violation == "");
      CHECK(stream.is_live);
      CHECK(stream.last == board.last());
      CHECK(board.members_size() == 1);
      CHECK((crashes_ || stream.gaps == 0));
    }
  }

  std::mt19937_64 random_;
  const bool crashes_;
  const std::shared_ptr<diary> seen_ = std::make_shared<diary>();
  std::map<std::string, bool> timers_; // whether each was acknowledged
  belfry c_;
  std::vector<troupe::testing::region> regions_;
};

} // namespace

TEST_CASE("registration simulation: planned operations lose and repeat nothing",
          "[actor][defaults]") {
  for (auto seed : troupe::test::seeds_of(80, 20)) {
    INFO(troupe::test::replay_of(seed));
    random_life{seed, seed % 2 == 0, false}.run();
  }
}

TEST_CASE("registration simulation: a crash costs a durable region only a gap",
          "[actor][defaults]") {
  for (auto seed : troupe::test::seeds_of(60, 20)) {
    INFO(troupe::test::replay_of(seed));
    random_life{seed, true, true}.run();
  }
}
