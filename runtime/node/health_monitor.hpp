#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <troupe/actors/member/member.hpp>
#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/node/clock_watch.hpp>
#include <troupe/runtime/node/damage_watch.hpp>
#include <troupe/runtime/node/feed_watch.hpp>
#include <troupe/runtime/node/http_guests.hpp>
#include <troupe/runtime/node/http_keys.hpp>
#include <troupe/runtime/node/map_mirror.hpp>
#include <troupe/runtime/node/memory_watch.hpp>
#include <troupe/runtime/node/open_ports.hpp>
#include <troupe/runtime/node/outlet_tally.hpp>
#include <troupe/runtime/node/own_identity.hpp>
#include <troupe/runtime/node/quorum_watch.hpp>
#include <troupe/runtime/node/room_watch.hpp>
#include <troupe/runtime/node/store_driver.hpp>

namespace troupe {

/// Observes one node, and reports its problems to the log, to metrics and to
/// `troupectl health`. Problems that the map shows are in `http/problems`.
///
/// Threads: any, unless noted.
class health_monitor {
public:
  /// The node fills these in while it starts.
  struct observed {
    const own_identity& identity;
    const std::string& data;
    map_mirror& mirror;
    std::optional<member>& actors;
    std::optional<link::link_keys>& link_keys;
    std::optional<troupe::http_keys>& http_keys;
    std::optional<http_guests>& guests;
    const store_driver& store;
  };

  health_monitor(observed node, metrics::registry& metrics)
      : feeds(metrics),
        damage(metrics),
        memory(metrics),
        clock(metrics),
        node_(node),
        metrics_(metrics) {}
  void watch_directory();

  /// Other nodes show these too, so each text names this node.
  std::vector<http::problem> own_problems();
  /// Adds the problems that every node would report in the same words.
  std::vector<http::problem> all_problems();

  /// Returns the subject's first tally.
  std::shared_ptr<outlet_tally> add_outlet(const std::string& subject,
                                           std::shared_ptr<outlet_tally> tally);
  /// Returns the previous list.
  std::vector<open_port> set_open_ports(std::vector<open_port> ports);
  /// On the disk writer's thread.
  void check_disk_space(bool log_starved);

  // -- on the coordinator's thread --------------------------------------------

  /// The node has no lease after `heard_until`.
  void check_quorum(const node_core& core, boot_time now,
                    boot_time heard_until);
  bool has_lost_quorum() const { return quorum_.lost(); }
  void check_disk(boot_time now, std::optional<boot_time> writes_since);
  void check_drain(const node_core& core, boot_time now);
  /// The node is being removed, and other nodes have all its data.
  bool is_ready_for_removal(const node_core& core) const;
  void happened(const proto::Event& event);
  void handler_hangs(const hanging_handler& which, bool still);

  feed_watch feeds;
  damage_watch damage;
  memory_watch memory;
  clock_watch clock;
  std::atomic<bool> has_little_room{false};
  // When the links last saw each of these.
  std::atomic<boot_time> foreign_node_seen{};
  std::atomic<boot_time> duplicate_node_seen{};
  std::atomic<boot_time> corrupt_frame_seen{};

private:
  std::optional<http::problem> hot_key_problem() const;

  void log(const std::optional<log_line>& line) const;
  std::optional<log_line> describe_drain(const node_core& core);

  observed node_;
  metrics::registry& metrics_;
  std::optional<room_watch> room_;
  std::optional<disk_watch> disk_watch_;
  std::atomic<boot_time> disk_hangs_{}; // since this time
  std::atomic<bool> slow_disk_{false};
  quorum_watch quorum_;
  boot_time next_drain_check_{0};
  bool drained_ = false;

  std::mutex mutex_; // guards the rest
  std::map<std::string, std::shared_ptr<outlet_tally>> outlets_;
  std::vector<open_port> open_ports_;
};

} // namespace troupe
