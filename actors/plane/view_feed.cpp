#include <troupe/actors/plane/view_feed.hpp>

#include <algorithm>
#include <stdexcept>
#include <string>
#include <utility>

#include <caf/monitorable_actor.hpp>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plain_actor.hpp>

namespace troupe {

/// Sends to one actor. It uses requests, whose responses measure the backlog.
class view_feed::observer final : public caf::monitorable_actor {
public:
  observer(caf::actor_config& cfg, caf::actor who)
      : monitorable_actor(cfg), who_(std::move(who)) {}

  static observer& of(const caf::strong_actor_ptr& x) {
    return *static_cast<observer*>(x->get());
  }

  void offer(const cluster_view& view, const proto::Event& event) {
    std::lock_guard guard{mutex_};
    if (missed_ || backlog_ >= backlog_max)
      missed_ = view;
    else
      send(view, event);
  }

  void skip_to(const cluster_view& view) {
    std::lock_guard guard{mutex_};
    missed_ = view;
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
  const char* name() const override { return "troupe.observer"; }

private:
  void send(const cluster_view& view, const proto::Event& event) {
    ++backlog_;
    last_seq_ = event.seq() != 0 ? event.seq() : view.seq();
    who_->enqueue(caf::make_mailbox_element(ctrl(), caf::make_message_id(1), {},
                                            view, event),
                  nullptr);
  }

  // The gap waits for the backlog, so that its view is as new as possible.
  void report_gap() {
    if (!missed_ || backlog_ > 0)
      return;
    auto view = *std::exchange(missed_, std::nullopt);
    proto::Event gap;
    gap.set_kind(proto::EVENT_KIND_GAP);
    gap.set_seq(view.seq());
    gap.set_text(std::to_string(view.seq() - last_seq_)
                 + " events were missed");
    send(view, gap);
  }

  std::recursive_mutex mutex_; // an actor that has ended responds at once
  caf::actor who_;             // changes only under the feed's lock as well
  int backlog_ = 0;
  std::uint64_t last_seq_ = 0;         // that was sent
  std::optional<cluster_view> missed_; // the newest view, during a gap
};

template <class F>
void view_feed::update(const cluster_view& view, F send) {
  std::vector<caf::actor> ended; // their destructors run without the lock
  std::lock_guard guard{mutex_};
  bool is_first = !std::exchange(view_, view);
  std::erase_if(observers_, [&](const caf::strong_actor_ptr& one) {
    auto& to = observer::of(one);
    if (to.has_ended()) {
      ended.push_back(to.release());
      return true;
    }
    is_first ? to.offer(view, {}) : send(to);
    return false;
  });
}

void view_feed::publish(const cluster_view& view,
                        std::span<const proto::Event> events) {
  update(view, [&](observer& to) {
    for (auto& event : events)
      to.offer(view, event);
    if (events.empty())
      to.offer(view, {});
  });
}

void view_feed::skip_to(const cluster_view& view) {
  update(view, [&](observer& to) { to.skip_to(view); });
}

cluster_view view_feed::current() const {
  std::lock_guard guard{mutex_};
  return view_.value_or(cluster_view{});
}

void view_feed::add_observer(const caf::actor& who) {
  if (!who)
    throw std::invalid_argument{"the observer's handle is null"};
  std::lock_guard guard{mutex_};
  auto is_same = [&](auto& one) { return observer::of(one).is(who); };
  if (has_ended_ || std::ranges::any_of(observers_, is_same))
    return;
  observers_.push_back(make_plain_actor<observer>(who.home_system(), who));
  if (view_)
    observer::of(observers_.back()).offer(*view_, {});
}

void view_feed::end() {
  std::vector<caf::actor> released; // their destructors run without the lock
  std::lock_guard guard{mutex_};
  has_ended_ = true;
  for (auto& one : std::exchange(observers_, {}))
    released.push_back(observer::of(one).release());
}

} // namespace troupe
