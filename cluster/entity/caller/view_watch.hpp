#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

/// A view that some partitions of a region have, and others lack.
struct missing_view {
  std::string name;
  proto::ViewDefinition::Kind kind{};
  std::uint32_t partitions = 0; // that lack it
  std::chrono::nanoseconds lag{};
  /// Their number has not fallen for longer than a step of a rollout.
  bool is_overdue = false;
};

/// Compares the views of all partitions of one region, on a node that has some.
/// The owner of the first partition that has a view reports where it is
/// missing, and begins and ends the reloads of a mirror.
///
/// Invariants: [INV-VIEW-10..12] in ../README.md.
class view_watch {
public:
  using time = std::chrono::nanoseconds;

  /// What the node's own partitions have.
  struct local_views {
    std::set<partition_id> partitions; // that have any view
    std::size_t count = 0;
    bool is_reloading = false;

    friend bool operator==(const local_views&, const local_views&) = default;
  };

  /// Whether to ask all partitions for their report now. None is asked for
  /// until `reported` has followed.
  bool begin_round(time now, local_views own);
  /// Takes their sum, which is empty after an error. Returns commands for all.
  std::vector<proto::ViewCommand> reported(time now,
                                           const proto::ViewReport& report);
  std::vector<missing_view> missing(time now) const;

private:
  struct absence {
    missing_view view;
    time since{};
    time progressed_at{};
  };

  local_views own_;
  time next_round_{};
  std::map<std::string, absence> missing_; // by id
};

} // namespace troupe::entities
