// More nodes than people have machines to test with.
#include <test/catch.hpp>

#include "crowd.hpp"

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("node: a hundred nodes start, and lose one, without losing another",
          "[unit][node][long]") {
  crowd c{100, 10, 1000};
  REQUIRE(c.reach(10s, [&] { return c.all_run(); }));
  CHECK(c.lost().empty());
  c.kill(c.leader()->config().self.value);
  REQUIRE(c.reach(10s, [&] { return !c.lost().empty() && c.all_run(); }));
  CHECK(c.lost().size() == 1);
}

TEST_CASE(
    "node: a thousand nodes need no further election to start and to lose one",
    "[unit][node][long]") {
  crowd c{1000, 1, 1000};
  c.spends = crowd::real_links;
  REQUIRE(c.reach(30s, [&] { return c.all_run(); }));
  CHECK(c.lost().empty());
  c.kill(700);
  REQUIRE(c.reach(10s, [&] { return !c.lost().empty() && c.all_run(); }));
  CHECK(c.lost() == std::set<std::string>{"n700"});
  CHECK(c.elections() == 1);
}

TEST_CASE("node: a voter is not let go just when two of the five have died",
          "[unit][node]") {
  crowd c{5, 1, 1};
  REQUIRE(c.reach(10s, [&] { return c.all_run(); }));
  auto& map = c.leader()->map();
  std::vector<std::uint64_t> idle;
  for (auto& [id, node] : map.nodes())
    if (id != c.leader()->config().self
        && id != map.regions().begin()->second.partitions[0].owner)
      idle.push_back(id.value);
  c.kill(idle[0]);
  c.kill(idle[1]);
  auto& goes = c.node(idle[2]);
  proto::CommandRequest what;
  what.mutable_leave()->set_incarnation(goes.config().started.value);
  goes.command(c.now(), what);
  CHECK(c.reach(10s, [&] { return c.lost().size() >= 2 && c.all_run(); }));
}

TEST_CASE("node: all hear whose program names other keys than most",
          "[unit][node]") {
  crowd c{3, 2, 4};
  REQUIRE(c.reach(10s, [&] { return c.all_run(); }));
  auto region = c.leader()->map().regions().rbegin()->first;
  auto know = [&](const named_keys::others& what) {
    return c.reach(15s, [&] {
      return c.node(1).findings().other_keys == what
             && c.node(2).findings().other_keys == what
             && c.node(3).findings().other_keys == what;
    });
  };
  for (std::uint64_t id = 1; id <= 3; ++id)
    c.node(id).facts().keys = {{region, id == 2 ? 8 : 7}};
  CHECK(know({{region, {node_id{2}}}}));
  c.node(2).facts().keys = {{region, 7}};
  CHECK(know({}));
}
