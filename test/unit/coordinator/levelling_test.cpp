// Copies that go from full nodes to empty ones.
#include <troupe/cluster/map/codec.hpp>

#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// n1 to n3 keep all, and n4 only what it owns. No learner ever has all.
struct uneven_lab : coordinator_lab {
  uneven_lab()
      : coordinator_lab{4, 40, {}, {}, "balanced", {}, durability::replicated} {
    run();
    proto::MapEntry entry;
    auto& keep = *entry.add_commands()->mutable_keep();
    for (partition_id p = 0; p < rows().size(); ++p) {
      auto next = *row(p).keepers;
      next.nodes = {node_id{1}, node_id{2},
                    row(p).owner == node_id{4} ? node_id{4} : node_id{3}};
      next.learner = {};
      auto& one = *keep.add_rows();
      one.set_region(1);
      one.set_partition(p);
      one.set_epoch(row(p).epoch.value);
      to_proto(next, *one.mutable_keepers());
    }
    apply(entry);
    for (const auto& [id, node] : map.nodes())
      leader.reads(id, map_level_newest);
  }

  std::ptrdiff_t learners_after(std::chrono::seconds span) {
    for (; span > 0s; --span)
      run_for(1s);
    return std::count_if(rows().begin(), rows().end(), [](const auto& a) {
      return bool{a.keepers->learner};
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
