#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <vector>

#include <caf/error.hpp>
#include <caf/message.hpp>
#include <caf/monitorable_actor.hpp>

#include <troupe/cluster/ids.hpp>

namespace troupe {

/// An answer with the way it took.
struct traced_answer {
  caf::message content; // one caf::error if it failed
  epoch at;
  std::vector<std::uint64_t> path; // nodes, the one that processed it last
};

/// Asks on behalf of something that is no actor (the HTTP interface): gets the
/// first response and hands it on, then is done.
///
/// Threads: any number at once; the callback runs once, in the thread that
///          answers, and must not block.
class ask_sink : public caf::monitorable_actor {
public:
  using callback = std::function<void(traced_answer)>;

  ask_sink(caf::actor_config& cfg, node_id self, callback done)
      : monitorable_actor(cfg), self_(self), done_(std::move(done)) {}

  void finish(traced_answer answer) {
    if (state_.exchange(state::finished) != state::finished)
      std::exchange(done_, nullptr)(std::move(answer));
  }

  void fail(caf::error why) {
    finish({caf::make_message(std::move(why)), {}, {}});
  }

  /// The callback will not run.
  void abandon() {
    if (state_.exchange(state::finished) != state::finished)
      done_ = nullptr;
  }

  /// The message is about to be processed, or to leave this node. False: it
  /// must not, as who asked was told so.
  bool begin() {
    auto was = state::waiting;
    return state_.compare_exchange_strong(was, state::begun)
           || was == state::begun;
  }

  bool has_begun() const { return state_ == state::begun; }

  /// As `fail`, if the message has not begun: it never will. Else false.
  bool call_off(caf::error why) {
    auto was = state::waiting;
    if (!state_.compare_exchange_strong(was, state::finished))
      return false;
    std::exchange(done_, nullptr)({caf::make_message(std::move(why)), {}, {}});
    return true;
  }

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override;
  const char* name() const override { return "troupe.ask_sink"; }

private:
  enum class state : std::uint8_t { waiting, begun, finished };

  node_id self_;
  std::atomic<state> state_{state::waiting};
  callback done_;
};

} // namespace troupe
