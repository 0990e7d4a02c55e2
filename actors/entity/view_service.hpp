#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/caller/view_watch.hpp>

namespace troupe::entities {

/// Performs the rounds of a node's `view_watch`es on its event loop. It does
/// nothing until a local partition has a view.
///
/// Threads: any.
class view_service {
public:
  /// By region. The names have static storage.
  using local_views = std::map<std::string_view, view_watch::local_views>;

  view_service(procedure_environment& client,
               std::function<local_views()> read_local)
      : client_(client), read_local_(std::move(read_local)) {}

  /// May be called again.
  void start();
  std::vector<missing_view> missing_in(std::string_view region);

private:
  void tick();
  void send(std::string_view region, const proto::ViewCommand& command,
            completion done);
  void reported(std::string_view region, const outcome& result);

  procedure_environment& client_;
  std::function<local_views()> read_local_;
  std::atomic<bool> is_started_{false};
  std::mutex mutex_; // guards the rest
  std::map<std::string_view, view_watch> watches_;
};

} // namespace troupe::entities
