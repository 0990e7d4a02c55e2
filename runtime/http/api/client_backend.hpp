#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/caller/key_watch.hpp>
#include <troupe/cluster/protocol/protocol.hpp>
#include <troupe/cluster/topic/outsider.hpp>

namespace troupe::http {

/// Measures and traces the calls of one batch. It gets one of the two calls.
class batch_observer {
public:
  virtual ~batch_observer() = default;
  virtual void answered(const v1::Results& results) = 0;
  virtual void failed(const entities::outcome& error) = 0;
};

/// The services that clients, schemas, watches and subscriptions need from
/// their node. The caller has checked the roles and the limits.
///
/// Threads: as `api_backend`. Completions run once, on any thread.
class client_backend {
public:
  /// None before the node has joined its cluster.
  virtual std::optional<v1::Welcome> welcome() = 0;
  /// Why clients should use another node: this one has lost its cluster.
  virtual failure why_stranded() = 0;
  /// All nodes read the deadlines of calls.
  virtual bool takes_deadlines() { return true; }
  /// The regions that serve even then.
  virtual std::set<std::string> regions_that_keep_running() = 0;
  virtual failure describe(const std::string& region, v1::Region& out) = 0;
  /// Fills in the state type and the methods of entities, but no files. For
  /// partition actors, it fills in nothing.
  virtual failure schema(const std::string& region, v1::Schema& out) = 0;

  /// For the first `count` calls, whose trace contexts it may change. Null if
  /// the node does not know the entity type.
  virtual std::shared_ptr<batch_observer>
  observe(const std::string& region, v1::Batch& batch, int count) = 0;
  /// The outcome's bytes are the host's reply. After a failure, `done` is not
  /// called.
  virtual failure run_batch(const std::string& region, partition_id partition,
                            std::string batch, bool takes_deferred,
                            entities::completion done) = 0;
  /// Runs the call as one of this node. Its `type` need not have static
  /// storage. `hides_exceptions`: the caller lacks the role `data`.
  virtual void invoke(const std::string& region, entities::call request,
                      bool hides_exceptions) = 0;
  virtual std::unique_ptr<entities::key_watch>
  watch(const std::string& region, std::string key,
        entities::watch_callback callback) = 0;
  /// The request must have passed `check_subscription`.
  virtual std::unique_ptr<calls::stream_handle>
  subscribe(const std::string& region, v1::Subscribe request,
            topics::item_callback callback) = 0;
  /// Of one key, or of all. The region's schema must have subscriptions.
  virtual void count_subscribers(const std::string& region,
                                 std::optional<std::string> key,
                                 topics::count_callback done) = 0;

protected:
  ~client_backend() = default;
};

} // namespace troupe::http
