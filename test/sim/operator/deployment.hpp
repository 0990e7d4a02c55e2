#pragma once

#include <troupe/cluster/map/growth.hpp>
#include <troupe/proto/view.pb.h>
#include <troupe/testing.hpp>

#include "program.hpp"

namespace firm {

using namespace std::chrono_literals;
namespace proto = troupe::proto;

enum class release { old, current };

/// All durable partitions at one instant.
struct backup {
  struct region {
    troupe::region_settings settings;
    troupe::region_growth growth;
    std::vector<std::string> states;
  };
  std::map<std::string, region> regions;
  troupe::wall_time time;
  std::uint64_t map_version = 0;
  std::uint32_t map_level = 0;
  release running =
      release::current; // and so does the cluster that restores it
  std::vector<std::string> deleted_regions{};
};

/// The ids of the conditions that are no mere remarks, and of `work_paused`,
/// with their texts.
using health_report = std::multimap<std::string, std::string>;

/// Three nodes, and what `troupectl` can do with them.
class deployment {
public:
  static constexpr std::size_t nodes = 3;
  static constexpr std::uint32_t partitions = 2; // of each region, at first

  deployment(std::uint64_t seed, std::uint32_t map_level)
      : deployment(seed, map_level, 1, release::current) {}
  /// A new cluster that restores the backup, after that downtime.
  deployment(std::uint64_t seed, const backup& saved, bool holds_work,
             std::chrono::milliseconds downtime);

  troupe::testing::cluster cluster;
  /// Gets each node that starts again.
  std::function<void(std::size_t)> on_start;

  const troupe::testing::region& region(const std::string& name) const {
    return regions_.at(name);
  }
  /// The regions in the map.
  std::vector<std::string> region_names();
  bool is_running(const std::string& name, troupe::partition_id partition);
  bool has_running(const std::string& name);
  troupe::key_layout layout(const std::string& name);
  troupe::region_growth growth(const std::string& name);
  release running_release() const { return release_; }
  std::uint64_t cluster_time_ms();

  /// Restarts one node after another.
  void deploy(release next);
  /// The same with or without the changed job.
  void deploy_job(bool is_changed);
  void crash_and_start(std::size_t node, std::chrono::milliseconds downtime);
  void shift_clocks(std::chrono::milliseconds by);
  /// Runs the task later, inside whichever function lets the time pass.
  void after(std::chrono::nanoseconds delay, std::function<void()> task);
  void delete_region(const std::string& name);
  /// Returns the bytes of the reply, or none after an error.
  std::optional<std::string> control(troupe::entities::call request);
  proto::PendingReport pending(const std::string& name,
                               proto::PendingCommand::Action action,
                               const proto::PendingFilter& filter = {});
  /// For the mirror of the accounts.
  proto::ViewStatus command_mirror(proto::ViewCommand::Action action,
                                   bool takes_over = false);
  /// Until the node's next start, only it declares this further mirror.
  void add_mirror(std::size_t node, const std::string& name);
  /// The key of a row that differs from its account; empty: there is none.
  std::string wrong_row();
  void finish_upgrade();
  /// The steps of `compact` that erase copies. False: it reports a failure, or
  /// copies that it has kept.
  bool scrub();
  backup back_up();
  /// The values of a partition's records, as a backup would have them.
  std::vector<std::string> records(const std::string& name,
                                   troupe::partition_id partition);
  /// As `troupe_subscribers`, summed over the nodes.
  std::size_t subscribers(const std::string& name);
  health_report health();

private:
  deployment(std::uint64_t seed, std::uint32_t map_level,
             std::uint64_t first_epoch, release first_release);

  troupe::testing::cluster::impl& machines();
  const troupe::region_record* record_of(const std::string& name);
  void start(std::size_t node);
  std::vector<troupe::node_id> sources_of(const std::string& name,
                                          troupe::partition_id partition);
  std::string state_of(const std::string& name, troupe::partition_id partition);

  std::map<std::string, troupe::testing::region> regions_;
  std::map<release, std::function<void()>> installers_;
  release release_;
};

} // namespace firm
