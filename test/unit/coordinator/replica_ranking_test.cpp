#include <test/catch.hpp>

#include <troupe/cluster/coordinator/replica_health.hpp>
#include <troupe/cluster/coordinator/replica_ranking.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("replica ranking: each criterion outranks all later ones",
          "[unit][coordinator]") {
  const replica_candidate owner{
      .node = node_id{1}, .eligibility = eligibility::owner, .zone = "a"};
  // The criteria are numbered from the least important.
  auto with_flaws = [](std::uint64_t id, auto is_bad) {
    return replica_candidate{node_id{id},
                             is_bad(5) ? eligibility::leaving
                                       : eligibility::eligible,
                             is_bad(4),
                             is_bad(3) ? fit::spare : fit::good,
                             is_bad(2) ? "a" : "b",
                             is_bad(1),
                             is_bad(0) ? 2.0 : 1.0};
  };
  for (int n = 0; n < 6; ++n) {
    auto worse = with_flaws(2, [&](int i) { return i == n; });
    auto better = with_flaws(3, [&](int i) { return i < n; });
    CHECK(best_replicas({worse, better, owner}, 2)
          == std::vector{owner.node, better.node});
  }
}

TEST_CASE("replica ranking: a step adds before it removes, and keeps the owner",
          "[unit][coordinator]") {
  const node_id n1{1}, n2{2}, n3{3}, n4{4}, n5{5};
  auto next = step_towards({n2, n4, n5}, {{n1, n2, n3}, {}, {}}, n1);
  CHECK(next.nodes == std::vector{n1, n2, n3});
  CHECK(next.learner == n4);
  next = step_towards({n2, n4, n5}, {{n1, n2, n3, n4, n5}, {}, {}}, n1);
  CHECK(next.nodes == std::vector{n1, n2, n4, n5});
  CHECK_FALSE(next.learner);
}

TEST_CASE("replica health: the backoff doubles, until a replica has lasted",
          "[unit][coordinator]") {
  replica_health node;
  boot_time now = 100s;
  auto backoff = [&] {
    node.dropped(now);
    node.dropped(now + 1ms); // by another partition
    auto begin = now;
    while (!node.takes_repairs(now))
      now += 100ms;
    return now - begin;
  };
  CHECK(node.takes_repairs(now));
  for (auto expected : {1s, 2s, 4s, 8s, 16s, 30s, 30s})
    CHECK(backoff() == expected);
  now += 60s;
  CHECK(backoff() == 1s);
}

TEST_CASE("replica health: the backoff of balancing is reset by a good day",
          "[unit][coordinator]") {
  replica_health node;
  node.dropped(1h);
  node.dropped(2h);
  CHECK_FALSE(node.takes_balancing(2h + 15min));
  node.dropped(27h);
  CHECK(node.takes_balancing(27h + 15min));
}
