// Nodes that end in order.
#include <troupe/runtime/testing/cluster_impl.hpp>

#include <algorithm>

namespace troupe::testing {

void cluster::impl::request_stop(std::size_t node, node::stop_kind how) {
  auto& who = live(node);
  if (who.paused())
    throw std::logic_error{at(node).name + " is paused; resume it first"};
  if (how == node::stop_kind::now)
    return end(node, false, "it was stopped");
  auto goal = how == node::stop_kind::drain ? departure::goal::leave
                                            : departure::goal::restart;
  stops_.try_emplace(
      node, stopping{{who.actors(), who, goal, who.core().config().settings}});
  go_on_stopping();
}

void cluster::impl::stop(std::size_t node, node::stop_kind how) {
  request_stop(node, how);
  run_until([&] { return !stops_.contains(node); }, std::chrono::hours{2},
            at(node).name + " did not stop");
}

void cluster::impl::go_on_stopping() {
  for (auto i = stops_.begin(); i != stops_.end();) {
    auto node = i->first;
    auto& one = i++->second; // `end` erases it
    auto& who = live(node);
    if (who.paused() || !one.sequence.advance())
      continue;
    if (!one.goodbye_until) {
      who.plane().stop();
      one.goodbye_until = time_.now() + shutdown_sequence::goodbye_limit;
    }
    auto left = who.actors().departure_state();
    if (left.in_order && who.links().outgoing() > 0
        && time_.now() < one.goodbye_until)
      continue;
    const bool drains = one.sequence.goal() == departure::goal::leave;
    end(node, left.in_order, drains ? "it was drained" : "it is to restart");
    // A voter may end before it learns that the leader has removed it.
    auto shows_it_left = [id = at(node).id](auto& other) {
      auto* record =
          other->running ? other->running->core().map().node(id) : nullptr;
      return record && record->liveness == liveness::left;
    };
    at(node).left =
        left.in_order && drains && !left.last
        && (!left.votes || std::ranges::any_of(machines_, shows_it_left));
  }
}

} // namespace troupe::testing
