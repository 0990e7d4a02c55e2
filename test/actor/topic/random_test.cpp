// Subscribers under random faults, with the real actors, logs and map.
#include "beats.hpp"

#include <test/sim/seeds.hpp>
#include <troupe/cluster/raft/random.hpp>

using namespace beats;

namespace {

class bad_evening {
public:
  bad_evening(std::uint64_t seed, bool has_crashes)
      : random_(seed),
        has_crashes_(has_crashes),
        c_(static_cast<kind>(seed % 5), 3,
           {.seed = seed, .saves_at_once = seed % 3 == 0}) {
    for (std::size_t node = 0; node < 3; ++node)
      listen_on(node);
  }

  void run() {
    for (int round = 0; round < 8; ++round) {
      play(20);
      try {
        act(random_.below(3));
      } catch (const troupe::testing::refused&) { // the map has changed
      }
      play(30);
    }
    c_.heal();
    c_.run_for(30s);
    c_.settle();
    for (auto& one : all_) {
      CHECK(one->violation == "");
      if (one->handle())
        c_.check_complete(*one);
    }
    check_gaps();
    for (int key = 0; key < keys; ++key)
      CHECK(c_.members(std::to_string(key)).size() == 3);
  }

private:
  static constexpr int keys = 6;

  // A subscriber may get a gap while its own node stops.
  void check_gaps() {
    for (auto& one : all_)
      if (!has_crashes_ && one->actor)
        CHECK(one->gaps == 0);
  }

  void listen_on(std::size_t node) {
    for (auto& one : all_)
      if (one->node == node)
        one->actor = nullptr;
    for (int key = 0; key < keys; ++key)
      all_.push_back(c_.begin_listening(node, std::to_string(key), {}));
  }

  void play(int beats) {
    for (; beats > 0; --beats) {
      if (auto node = random_.below(3); c_.running(node))
        c_.post(node, beat(1 + random_.below(3)),
                std::to_string(random_.below(keys)));
      c_.run_for(random_.below(4) * 1ms);
    }
  }

  void act(std::size_t node) {
    switch (random_.below(has_crashes_ ? 8 : 5)) {
    case 0:
    case 1:
      return c_.region.move(random_.below(3), node);
    case 2:
      c_.settle();
      check_gaps();
      c_.restart(node, random_.below(2) * 1s);
      return listen_on(node);
    case 3:
      if (c_.is_entity && !c_.region.is_growing())
        c_.region.grow_to(c_.region.partitions() + 1);
      return;
    case 4:
      c_.cut(node, (node + 1) % 3);
      play(50);
      return c_.heal();
    case 5:
      c_.isolate(node);
      play(20);
      c_.run_for(random_.below(20) * 1s);
      return c_.heal();
    default:
      c_.crash(node);
      c_.run_for(random_.below(5) * 1s);
      c_.start(node);
      return listen_on(node);
    }
  }

  troupe::raft::random_engine random_;
  bool has_crashes_;
  band c_;
  std::vector<heard_ptr> all_;
};

} // namespace

TEST_CASE("topics: random planned changes cause no gap", "[actor][topic]") {
  for (auto seed : troupe::test::slow_seeds_of(200, 40)) {
    INFO(troupe::test::replay_of(seed));
    bad_evening{seed, false}.run();
  }
}

TEST_CASE("topics: random crashes lose nothing silently", "[actor][topic]") {
  for (auto seed : troupe::test::slow_seeds_of(200, 40)) {
    INFO(troupe::test::replay_of(seed));
    bad_evening{seed, true}.run();
  }
}
