#pragma once

#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/node/checks/clock_watch.hpp>
#include <troupe/runtime/node/checks/damage_watch.hpp>
#include <troupe/runtime/node/checks/feed_watch.hpp>
#include <troupe/runtime/node/checks/memory_watch.hpp>
#include <troupe/runtime/node/checks/outlet_tally.hpp>
#include <troupe/runtime/node/membership/node_view.hpp>
#include <troupe/runtime/node/settings/http_guests.hpp>
#include <troupe/runtime/node/settings/http_keys.hpp>

namespace troupe {

/// Runs a node's health checks, and owns its table of conditions. Some checks
/// run when their input changes; the others run for each reader of the table,
/// and every few seconds for the log.
///
/// Threads: any, unless noted.
class health_monitor {
public:
  /// The node fills these in while it starts.
  struct credentials {
    std::optional<link::link_keys>& links;
    std::optional<http_keys>& http;
    std::optional<http_guests>& guests;
  };

  health_monitor(node_view& view, credentials files,
                 metrics::registry& metrics);

  void start();
  void stop() { thread_.reset(); }

  health::problems all_problems();
  /// Those of a large cluster may be up to a minute old.
  health::problems recent_problems();
  /// Those that other nodes ask for.
  health::problems node_problems();

  /// For a condition that the links report once a minute while it lasts.
  template <const health::condition& Condition>
  void seen_on_link() {
    table.set_for(std::chrono::seconds{90}, Condition.id,
                  health::make<Condition>(name()));
  }
  /// A follower tries again every few seconds.
  void cut_failed(const std::string& why) {
    table.set_for(std::chrono::seconds{20}, health::backup_impossible.id,
                  health::make<health::backup_impossible>(why));
  }
  /// Why this node does not host a region of its program. Empty: it does.
  void set_refusal(const std::string& region, const std::string& why);
  std::shared_ptr<outlet_tally> outlet(const std::string& subject);
  /// On the disk writer's thread.
  void check_disk_space(bool is_log_starved);
  void check_handlers();

  // -- on the coordinator's thread --------------------------------------------
  void check_disk_speed(boot_time now, boot_time waiting_for,
                        boot_time reading_for);
  /// A lease has ended, and no pause of this process explains that.
  void set_quorum_lost(bool is_lost);
  bool has_lost_quorum() const { return has_lost_quorum_; }

  health::condition_table table;
  feed_watch feeds;
  damage_watch damage;
  memory_watch memory;
  clock_watch clock;

private:
  const std::string& name() const { return node_.self.name; }
  void check_quorum();
  void check_cluster();
  void check_node();
  void check_links(health::problems& found);
  void check_detours(health::problems& found);
  void check_regions(health::problems& found);
  void check_credentials(health::problems& found);

  node_view& view_;
  const node_view::parts& node_;
  const credentials credentials_;
  metrics::registry& metrics_;
  health::disk_space_check disk_space_;
  boot_time next_disk_check_{};
  unsigned slow_read_checks_ = 0; // in a row
  std::atomic<boot_time> next_cluster_check_{};
  std::atomic<boot_time> cluster_check_took_{};
  std::atomic<bool> has_lost_quorum_{false};
  // A check holds one of these until it has set its findings, so that older
  // findings never replace newer ones. The first is held only briefly.
  std::mutex quick_checks_;
  std::mutex node_checks_; // also guards the outlets
  std::mutex cluster_checks_;
  std::map<std::string, std::shared_ptr<outlet_tally>> outlets_;
  std::optional<file_watch> thread_;
};

} // namespace troupe
