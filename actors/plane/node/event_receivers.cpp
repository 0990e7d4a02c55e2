#include <troupe/actors/plane/node/event_receivers.hpp>

#include <algorithm>
#include <string>
#include <utility>

#include <caf/monitorable_actor.hpp>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plain_actor.hpp>

namespace troupe {

/// Sends to one actor. It uses requests, whose responses measure the backlog.
class event_receivers::sender final : public caf::monitorable_actor {
public:
  sender(caf::actor_config& cfg, caf::actor who)
      : monitorable_actor(cfg), who_(std::move(who)) {}

  static sender& of(const caf::strong_actor_ptr& x) {
    return *static_cast<sender*>(x->get());
  }

  void offer(const proto::Event& event, const optional_view& view) {
    std::lock_guard guard{mutex_};
    if (!missed_ && backlog_ < backlog_max)
      return send(event, view);
    auto last_seq = view ? view->seq() : event.local() ? 0 : event.seq();
    skip(event.kind() == proto::EVENT_KIND_UNSPECIFIED ? 0 : 1, last_seq, view);
  }

  void skip(std::uint64_t count, std::uint64_t last_seq,
            const optional_view& view) {
    std::lock_guard guard{mutex_};
    auto before = missed_.value_or(gap{});
    missed_ = {before.count + count, std::max(before.last_seq, last_seq), view};
    report_gap();
  }

  bool is(const caf::actor& who) const { return who_ == who; }
  bool has_ended() const { return who_->getf(is_cleaned_up_flag); }

  caf::actor release() {
    std::lock_guard guard{mutex_};
    missed_.reset();
    return std::move(who_);
  }

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr x, caf::execution_unit*) override {
    if (!x->mid.is_response())
      return;
    std::lock_guard guard{mutex_};
    --backlog_;
    report_gap();
  }
  const char* name() const override { return "troupe.event_sender"; }

private:
  struct gap {
    std::uint64_t count;
    std::uint64_t last_seq; // of the cluster's events
    optional_view newest;
  };

  void send(const proto::Event& event, const optional_view& view) {
    ++backlog_;
    auto id = caf::make_message_id(1);
    who_->enqueue(view ? caf::make_mailbox_element(ctrl(), id, {}, *view, event)
                       : caf::make_mailbox_element(ctrl(), id, {}, event),
                  nullptr);
  }

  // The gap waits for the backlog, so that its view is as new as possible.
  void report_gap() {
    if (!missed_ || backlog_ > 0)
      return;
    auto missed = *std::exchange(missed_, std::nullopt);
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_GAP);
    event.set_seq(missed.last_seq);
    event.set_text(std::to_string(missed.count) + " events were missed");
    send(event, missed.newest);
  }

  std::recursive_mutex mutex_; // an actor that has ended responds at once
  caf::actor who_;             // changes only under the list's lock as well
  int backlog_ = 0;
  std::optional<gap> missed_;
};

void event_receivers::add(const caf::actor& who, const optional_view& view) {
  std::lock_guard guard{mutex_};
  auto is_same = [&](auto& one) { return sender::of(one).is(who); };
  if (has_ended_ || std::ranges::any_of(senders_, is_same))
    return;
  senders_.push_back(make_plain_actor<sender>(who.home_system(), who));
  if (view)
    sender::of(senders_.back()).offer({}, view);
}

void event_receivers::send(const proto::Event& event,
                           const optional_view& view) {
  std::lock_guard guard{mutex_};
  for (auto& one : senders_)
    sender::of(one).offer(event, view);
}

void event_receivers::skip(std::uint64_t count, std::uint64_t last_seq,
                           const optional_view& view) {
  std::lock_guard guard{mutex_};
  for (auto& one : senders_)
    sender::of(one).skip(count, last_seq, view);
}

void event_receivers::drop_ended() {
  std::vector<caf::actor> ended; // their destructors run without the lock
  std::lock_guard guard{mutex_};
  std::erase_if(senders_, [&](auto& one) {
    if (!sender::of(one).has_ended())
      return false;
    ended.push_back(sender::of(one).release());
    return true;
  });
}

void event_receivers::end() {
  std::vector<caf::actor> released; // their destructors run without the lock
  std::lock_guard guard{mutex_};
  has_ended_ = true;
  for (auto& one : std::exchange(senders_, {}))
    released.push_back(sender::of(one).release());
}

} // namespace troupe
