// Copies that go from full nodes to empty ones.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// n1 to n3 keep all, and n4 only what it owns. No learner ever has all.
struct uneven_lab : coordinator_lab {
  uneven_lab()
      : coordinator_lab{4, 40, {}, {}, "balanced", {}, durability::replicated} {
    run();
    keep([&](partition_id p) {
      return std::vector{node_id{1}, node_id{2},
                         std::max(row(p).owner, node_id{3})};
    });
  }

  std::ptrdiff_t learners_after(std::chrono::seconds span) {
    for (; span > 0s; --span)
      run_for(1s);
    return std::count_if(rows().begin(), rows().end(), [](const auto& a) {
      return bool{a.replicas->learner};
    });
  }
};

} // namespace

TEST_CASE("levelling: copies that come to no end are called off, for long",
          "[unit][coordinator]") {
  uneven_lab l;
  CHECK(l.learners_after(3s) > 15);
  CHECK(l.learners_after(10s) > 15);
  CHECK(l.learners_after(10s) == 0);
  auto version = l.map.version();
  CHECK(l.learners_after(580s) == 0);
  CHECK(l.map.version() == version);
  CHECK(l.learners_after(20s) > 15);
}

TEST_CASE("levelling: no keeper is dropped in place of an owner that goes",
          "[unit][coordinator]") {
  coordinator_lab l{4, 16, {}, {}, "balanced", {}, durability::replicated};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  l.keep([](partition_id) {
    return std::vector{node_id{1}, node_id{2}, node_id{3}, node_id{4}};
  });
  l.pass(100ms);
  l.step();
  for (const auto& a : l.rows()) {
    CHECK(a.replicas->has(node_id{1}) == (a.owner == node_id{1}));
    CHECK(a.replicas->nodes.size() == (a.owner == node_id{1} ? 4 : 3));
  }
}

TEST_CASE("levelling: a slow learner gives way, but not to one that was slow",
          "[unit][coordinator]") {
  coordinator_lab l{4, 1, {}, {}, "balanced", {}, durability::replicated};
  l.run();
  l.keep([&](partition_id) {
    return std::vector{l.row(0).owner, node_id{l.row(0).owner.value % 4 + 1}};
  });
  l.run_for(200ms);
  auto after_it_was_slow = [&] {
    proto::Facts facts;
    facts.add_slow_disks(l.row(0).replicas->learner.value);
    l.hear(l.row(0).owner, facts);
    l.run_for(200ms);
    return l.row(0).replicas->learner;
  };
  auto first = l.row(0).replicas->learner;
  REQUIRE(first);
  auto second = after_it_was_slow();
  CHECK(second);
  CHECK(second != first);
  CHECK(after_it_was_slow() == second);
  l.run_for(10min);
  CHECK(after_it_was_slow() == first);
}
