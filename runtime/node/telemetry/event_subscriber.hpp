#pragma once

#include <atomic>
#include <utility>

#include <caf/actor.hpp>
#include <caf/message.hpp>
#include <caf/monitorable_actor.hpp>

#include <troupe/proto/map.pb.h>

namespace troupe {

/// Tells an actor of events, as requests: so it knows how many that actor has
/// not handled yet, and leaves out what comes when there are too many.
///
/// What waits in that actor's mailbox holds this one as its sender: before the
/// end it has to `let_go`, or the two keep each other for ever.
///
/// Threads: `tell` and `let_go` one at a time; answers come from any.
class event_subscriber final : public caf::monitorable_actor {
public:
  static constexpr int waiting_max = 4096;

  event_subscriber(caf::actor_config& cfg, caf::actor who)
      : monitorable_actor(cfg), who_(std::move(who)) {}

  void tell(const proto::Event& event) {
    if (waiting_.load(std::memory_order_relaxed) >= waiting_max)
      return;
    waiting_.fetch_add(1, std::memory_order_relaxed);
    who_->enqueue(ctrl(), caf::make_message_id(1), caf::make_message(event),
                  nullptr);
  }

  bool tells(const caf::actor& who) const { return who_ == who; }
  bool has_ended() const { return who_->getf(is_cleaned_up_flag); }
  /// Nothing is told any more.
  void let_go() { who_ = nullptr; }

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr answer, caf::execution_unit*) override {
    if (answer->mid.is_response())
      waiting_.fetch_sub(1, std::memory_order_relaxed);
  }
  const char* name() const override { return "troupe.event_subscriber"; }

private:
  caf::actor who_;
  std::atomic<int> waiting_{0};
};

} // namespace troupe
