#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/cluster/entity/caller/watch_hub.hpp>

namespace troupe::entities {

/// Connects a node's `watch_hub` to its partitions and its watchers.
///
/// Threads: any. Callbacks run on the event loop of `requests`.
class watch_service final : private dispatcher::directory {
public:
  watch_service(data_plane& plane, open_requests& requests)
      : plane_(plane), requests_(requests) {}

  /// `region` has static storage.
  std::unique_ptr<key_watch> add(std::string_view region, std::string key,
                                 watch_callback callback);
  void stop();

private:
  class handle;
  using lock = std::unique_lock<std::mutex>;

  key_layout layout_of(std::string_view region) override;
  void schedule(lock guard);
  void flush();
  void tick();
  void finished(std::uint64_t id, std::string_view region,
                const outcome& result);

  data_plane& plane_;
  open_requests& requests_;
  std::mutex mutex_;             // guards the rest
  std::optional<watch_hub> hub_; // from the first use
  std::map<watch_hub::watcher_id, std::shared_ptr<watch_callback>> callbacks_;
  bool flush_posted_ = false;
  bool tick_posted_ = false;
  bool stopped_ = false;
};

} // namespace troupe::entities
