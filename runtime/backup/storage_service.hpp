#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include <troupe/actors/member/member.hpp>
#include <troupe/runtime/store/replica_storage.hpp>

namespace troupe {

/// Carries the requests of proto/backup.proto from troupectl to the nodes that
/// they name. Its threads start with the first request.
///
/// Threads: any.
class storage_service {
public:
  struct surroundings {
    member& actors;
    replica_storage& log;
    link::transport& links;
  };

  /// `on_no_cut` gets the reason whenever a cut fails for good.
  explicit storage_service(std::function<void(const std::string&)> on_no_cut);
  ~storage_service();

  void start(surroundings in);
  /// Makes the running steps fail, and waits for them.
  void stop();

  /// Takes a serialized request, and gives `done` the serialized reply.
  /// Returns false if the service is not running.
  bool request(std::string bytes, std::function<void(std::string)> done);
  void receive(node_id from, frame_kind kind, std::string_view payload);
  void disconnected(node_id peer);
  /// Call it every few seconds.
  void tick();

private:
  class workers;

  workers* running();

  const std::function<void(const std::string&)> on_no_cut_;
  std::mutex mutex_; // guards the rest
  std::optional<surroundings> in_;
  std::unique_ptr<workers> workers_;
};

} // namespace troupe
