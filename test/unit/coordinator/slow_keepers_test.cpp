#include <test/catch.hpp>

#include <troupe/cluster/coordinator/slow_keepers.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("slow keepers: each pause is twice as long, until one was of use",
          "[unit][coordinator]") {
  constexpr node_id who{3};
  slow_keepers all;
  boot_time now = 100s;
  auto rested = [&] {
    all.left_out(now, who);
    all.left_out(now + 1ms, who); // by another partition
    auto begin = now;
    while (all.rests(now, who))
      now += 100ms;
    return now - begin;
  };
  CHECK_FALSE(all.rests(now, who));
  for (auto pause : {1s, 2s, 4s, 8s, 16s, 30s, 30s})
    CHECK(rested() == pause);
  CHECK_FALSE(all.rests(now, node_id{1}));
  now += 60s;
  CHECK(rested() == 1s);
}

TEST_CASE("slow keepers: doubt ends with a good day, and with the node",
          "[unit][coordinator]") {
  constexpr node_id who{3};
  slow_keepers all;
  all.left_out(1h, who);
  all.left_out(2h, who);
  CHECK(all.is_doubted(2h + 15min, who));
  all.left_out(27h, who);
  CHECK_FALSE(all.is_doubted(27h + 15min, who));
  all.said_slow(27h, who);
  all.said_full(27h, who);
  all.forget([&](node_id id) { return id != who; });
  CHECK(all.rests(27h, who));
  all.forget([&](node_id id) { return id == who; });
  CHECK_FALSE(all.is_doubted(27h, who));
  CHECK_FALSE(all.was_full(27h, who));
}
