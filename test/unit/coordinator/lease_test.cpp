#include <test/catch.hpp>

#include <troupe/cluster/coordinator/failure_detector.hpp>
#include <troupe/cluster/coordinator/lease.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("lease: it runs from the sending, once the echo's index is applied",
          "[unit][coordinator]") {
  lease l{cluster_settings{}};
  CHECK_FALSE(l.echoed(1000ms, log_index{9}, log_index{8}));
  CHECK(l.end() == boot_time{0});
  CHECK(l.applied(log_index{9}));
  CHECK(l.end() == boot_time{2000ms});
  CHECK_FALSE(l.echoed(900ms, log_index{1}, log_index{9}));
  CHECK(l.echoed(1100ms, log_index{9}, log_index{9}));
}

TEST_CASE("echo: only a round that began after the heartbeat confirms it",
          "[unit][coordinator]") {
  echo_queue q;
  CHECK(q.arrived({node_id{1}, incarnation{1}, 1ms, log_index{1}}));
  q.round_started(5);
  CHECK_FALSE(q.arrived({node_id{2}, incarnation{1}, 2ms, log_index{1}}));
  CHECK(q.confirmed(4).empty());
  auto first = q.confirmed(5);
  REQUIRE(first.size() == 1);
  CHECK(first[0].to == node_id{1});
  CHECK(q.wants_round());
  q.round_started(6);
  CHECK(q.confirmed(7).size() == 1);
}

TEST_CASE("detector: a lease and a margin after the last word, at a new leader "
          "after the last one's",
          "[unit][coordinator]") {
  failure_detector d{cluster_settings{}};
  d.lead(5s, 5s);
  CHECK_FALSE(d.expired(node_id{1}, 6100ms));
  CHECK(d.expired(node_id{1}, 6101ms));
  d.heard(node_id{1}, 6s);
  CHECK_FALSE(d.expired(node_id{1}, 7100ms));
  d.lead(1s, 10s);
  CHECK_FALSE(d.expired(node_id{1}, 10s));
  CHECK(d.expired(node_id{1}, 10401ms));
}

TEST_CASE(
    "failure detector: a slow node gets the leader's pauses on top of its "
    "grace, and no more",
    "[unit][coordinator]") {
  cluster_settings times;
  failure_detector detector{times};
  node_id slow{2};
  boot_time now = 100s;
  detector.lead(0s, 0s);
  detector.heard(slow, now);
  auto end =
      now + times.lease + times.margin + times.crash_grace + times.slow_grace;
  auto is_lost = [&] {
    detector.acknowledges(slow, now);
    return detector.lost(slow, now, 0s);
  };
  for (boot_time span : {500ms, 60'000ms, 500ms}) {
    now += 1500ms + span;
    end += span;
    detector.stood_still(now, span);
    CHECK_FALSE(detector.expired(slow, now));
  }
  now = end;
  CHECK(detector.expired(slow, now));
  CHECK_FALSE(is_lost());
  now += 1ms;
  CHECK(is_lost());
}
