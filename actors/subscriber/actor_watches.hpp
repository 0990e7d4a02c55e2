#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/cluster/entity/caller/key_watch.hpp>

namespace troupe::topics {

/// Delivers the states of entities to actors. An actor has one state at a time
/// in its mailbox, so a slow one skips states.
///
/// Threads: those of `post`.
class actor_watches {
public:
  /// Runs a task on one thread at a time, unless the node has ended.
  using poster = std::function<void(std::function<void()>)>;

  actor_watches(data_plane& plane, poster post)
      : plane_(plane), post_(std::make_shared<poster>(std::move(post))) {}

  /// For a started node. Replaces the actor's watch of that key.
  void add(std::uint64_t actor, subscription_request request);
  void remove(std::uint64_t actor, const subscription_request& request);
  void remove_actor(std::uint64_t actor);
  void end_all(const failure& why);

private:
  using name = std::tuple<std::uint64_t, std::string_view, std::string>;
  struct watch {
    std::uint64_t id;
    subscription_request request;
    std::unique_ptr<entities::key_watch> handle;
  };

  watch* find(const name& which, std::uint64_t id);
  void deliver(const name& which, std::uint64_t id,
               const entities::watched_state& state);

  data_plane& plane_;
  const std::shared_ptr<poster> post_;
  std::map<name, watch> watches_;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::topics
