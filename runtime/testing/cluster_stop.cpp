// Nodes that end in order.
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

void cluster::impl::request_stop(std::size_t node, node::stop_kind how) {
  auto& who = live(node);
  if (who.paused())
    throw std::logic_error{at(node).name + " is paused; resume it first"};
  if (how == node::stop_kind::now)
    return end(node, false, "it was stopped");
  stops_.try_emplace(node, who, how, time_.now());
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
    if (one.goes_on(time_.now()))
      continue;
    auto left = live(node).left().value_or(departing{});
    const bool drains = one.drains();
    end(node, left.in_order, drains ? "it was drained" : "it is to restart");
    at(node).left = left.in_order && drains && !left.votes && !left.last;
  }
}

} // namespace troupe::testing
