#include <test/catch.hpp>
#include <troupe/cluster/node/cluster_clock.hpp>
#include <troupe/cluster/node/self_drain.hpp>

namespace troupe {

using namespace std::chrono_literals;

TEST_CASE("cluster clock: a leader knows the time once a majority is heard",
          "[unit][node]") {
  const std::vector voters{node_id{1}, node_id{2}, node_id{3}};
  const shard_map map{1};
  cluster_clock clock{voters[0], 2s, 0};
  clock.set_own(1s, 5000);
  clock.decide(1s, voters, map);
  CHECK(!clock.offset());
  cluster_clock other{voters[1], 2s, 0};
  other.set_own(1s, 5000);
  proto::Heartbeat beat;
  beat.set_sent_ns(boot_time{1s}.count());
  other.write(*beat.mutable_clock());
  clock.heard(1s, voters[1], beat);
  clock.decide(1s, voters, map);
  CHECK(clock.offset() == clock_offset{4s});
}

TEST_CASE("cluster clock: a slow or old echo does not move the time",
          "[unit][node]") {
  cluster_clock clock{node_id{1}, 2s, 0};
  auto offset_after = [&](boot_time sent, clock_offset time, boot_time now) {
    proto::Echo echo;
    echo.set_sent_ns(sent.count());
    echo.set_cluster_time_us(time.count());
    clock.follow(now, echo);
    return clock.offset().value();
  };
  CHECK(offset_after(1s, 101s, 1s) == 100s);
  CHECK(offset_after(2s, 102s, 30s) == 100s);
  CHECK(offset_after(31s, 81s, 31s) == 50s);
  CHECK(offset_after(3s, 103s, 32s) == 50s);
}

TEST_CASE("self drain: it ends only a drain that it has begun",
          "[unit][node]") {
  bool by_operator = GENERATE(false, true);
  self_drain rule;
  node_record self;
  self.intent = by_operator ? intent::drain : intent::none;
  CHECK(!rule.tick(0s, true, self));
  CHECK((rule.tick(15s, true, self) == intent::drain) != by_operator);
  self.intent = intent::drain;
  CHECK(!rule.tick(16s, false, self));
  CHECK((rule.tick(31s, false, self) == intent::none) != by_operator);
}

} // namespace troupe
