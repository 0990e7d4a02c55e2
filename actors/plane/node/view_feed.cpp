#include <troupe/actors/plane/node/view_feed.hpp>

#include <stdexcept>
#include <utility>

namespace troupe {

void view_feed::publish(const cluster_view& view,
                        std::span<const proto::Event> events) {
  observers_.drop_ended();
  std::lock_guard guard{mutex_};
  if (!std::exchange(view_, view) || events.empty())
    return observers_.send({}, view_);
  for (auto& event : events)
    observers_.send(event, view_);
}

std::uint64_t view_feed::skip_to(const cluster_view& view) {
  std::lock_guard guard{mutex_};
  auto before = std::exchange(view_, view);
  auto count = before ? view.seq() - before->seq() : 0;
  before ? observers_.skip(count, view.seq(), view_)
         : observers_.send({}, view_);
  return count;
}

cluster_view view_feed::current() const {
  std::lock_guard guard{mutex_};
  return view_.value_or(cluster_view{});
}

void view_feed::add_observer(const caf::actor& who) {
  if (!who)
    throw std::invalid_argument{"the observer's handle is null"};
  std::lock_guard guard{mutex_};
  observers_.add(who, view_);
}

} // namespace troupe
