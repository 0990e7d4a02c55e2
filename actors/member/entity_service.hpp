#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/caller/key_watch.hpp>
#include <troupe/cluster/entity/caller/view_watch.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/format/object_report.hpp>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

/// The work that waits on a node, for its health checks.
struct entity_backlog {
  struct idle_job {
    std::string type; // empty: there is no job
    std::string key;  // users' data
    std::uint64_t idle_ms = 0;
    std::string waits_for;
    std::string error; // data of `error_region`
    std::string error_region;
    bool has_changed = false; // so it cannot continue by itself
  };
  struct totals {
    idle_job job; // not paused; changed, or else idle for longest
    std::size_t parked_entities = 0;
    std::size_t largest_bytes = 0; // of a partition
    std::size_t bytes_max = 0;
    // How long the oldest has waited, unless it is paused or parked.
    std::chrono::milliseconds oldest_message{}; // in an inbox, or unsent
    std::chrono::milliseconds oldest_effect{};
    std::chrono::milliseconds oldest_timer{}; // since it became due
    // The largest backlog of one key, and the size that causes backpressure.
    std::string backlog_key; // users' data
    std::size_t backlog_bytes = 0;
    std::size_t backlog_bytes_max = 0;
    /// Partitions whose backlogs together cause backpressure.
    std::size_t congested_partitions = 0;
    /// Keys whose recorded replies have reached their quota.
    std::size_t keys_over_quota = 0;
    std::size_t paused_partitions = 0; // that have any pause
    std::size_t overdue_holds = 0;
    std::string held_key; // of one of them; users' data
    std::size_t overdue_receipts = 0;
    std::string receipt_key; // likewise
    object_report objects;   // likewise
    /// Lacks the partitions whose views are all up to date.
    proto::ViewReport views;
    std::vector<missing_view> missing_views; // in any partition of the region
    std::vector<std::string> mirrors;        // that the program declares
  };
  std::map<std::string, totals> regions;
  // Unfinished for over 30 s: by region with the last error, and by target.
  std::map<std::string, std::string> messages;
  std::vector<std::string> effects;
  std::vector<std::string> external_messages;
  /// In the program: a region and a text.
  std::set<std::pair<std::string, std::string>> mistakes;
};

/// A node's entities, as the rest of the node sees them. The implementation is
/// in a library of its own, which programs without entities do not link.
///
/// Threads: any.
class entity_service : public call_port {
public:
  /// Null unless this node hosts or proxies the region as an entity type.
  virtual const entity_type* find_type(std::string_view region) = 0;
  /// Starts a call from outside the program, such as HTTP. Its `type` need not
  /// have static storage.
  virtual errc start_external(const entity_type& type, call&& request) = 0;
  /// Sends the calls that await it. Otherwise they leave with the next tick.
  virtual void flush() = 0;
  /// Sends a client's batch once. The outcome's bytes are the host's reply.
  virtual void run_batch(const entity_type& type, partition_id partition,
                         std::string batch, bool takes_deferred,
                         completion done) = 0;
  /// For a started node. The watch must not outlive the service.
  virtual std::unique_ptr<key_watch>
  watch(const entity_type& type, std::string key, watch_callback callback) = 0;
  /// Returns a test for whether all calls started so far have finished.
  virtual std::function<bool()> barrier() = 0;
  virtual entity_backlog backlog() = 0;
  /// Those that running code has revealed: a region and a text.
  virtual std::set<std::pair<std::string, std::string>> program_mistakes() = 0;
  /// Ends all open calls, and refuses new ones.
  virtual void stop() = 0;
  /// After `stop`: waits for the effect functions that are running.
  virtual void join() = 0;
  /// Describes these, without users' data.
  virtual std::set<std::string> running_functions() = 0;
};

} // namespace troupe::entities
