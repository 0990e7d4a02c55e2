#pragma once

#include <memory>
#include <optional>

#include <caf/fwd.hpp>
#include <caf/message_id.hpp>

#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/map/types.hpp>

/// Typed requests whose completions run in the actor that has made them.
namespace troupe {

/// A handler that is a coroutine. The requests that it makes own it, so it ends
/// with the last of them, and at the latest with its actor.
class suspended_handler
    : public std::enable_shared_from_this<suspended_handler> {
public:
  virtual ~suspended_handler() = default;

  /// Requests that are made during this scope belong to the handler.
  class scope {
  public:
    explicit scope(suspended_handler* running);
    ~scope();
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;

  private:
    suspended_handler* outer_;
  };

  /// These surround the completion of each of its requests.
  virtual void before_resume() = 0;
  virtual void after_resume() = 0;

  turn_id turn{};       // from its first wait on
  log_index begun_at{}; // the map's version at that time
  bool is_waiting = false;
  /// The name of the subscription whose item it handles, if any.
  std::string subscription;
};

inline caf::scheduled_actor& actor_of(const calls::call& request) {
  return *static_cast<caf::scheduled_actor*>(request.actor);
}

/// Takes the completion out of `request`, and lets its actor await a response
/// until `timeout`, if that is not 0. Returns the id with which to send the
/// request. `entity_at`: the partition of the entity that it calls. A timeout
/// counts as a trouble of `asked_at`.
caf::message_id await_response(calls::call& request,
                               std::chrono::milliseconds timeout,
                               std::optional<partition_key> entity_at = {},
                               partition_key asked_at = {});
/// Of a response handler that `await_response` has made.
std::optional<partition_key>
called_entity(const caf::behavior& response_handler);
/// Likewise. Zero if no task has made the request.
turn_id waiting_turn(const caf::behavior& response_handler);

/// Completes a call that is not sent, in a later message of its actor.
void refuse_in_actor(calls::call&& request, const failure& why);

/// Calls `done` with the outcome that a response stands for.
void complete_with(caf::type_erased_tuple& response,
                   const calls::completion& done);

} // namespace troupe
