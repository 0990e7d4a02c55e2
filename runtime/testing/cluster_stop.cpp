// A node that ends in order.
#include <troupe/runtime/node/last_work.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

using namespace std::chrono_literals;

void cluster::impl::stop(std::size_t node, node::stop_kind how) {
  auto& who = live(node);
  if (who.paused())
    throw std::logic_error{at(node).name + " is paused; resume it first"};
  if (how == node::stop_kind::now)
    return end(node, false, "it was stopped");
  bool in_order = leave(node, how);
  if (who.ended())
    return; // of something else
  bool may_return = who.left()->votes || who.left()->last;
  who.plane().stop();
  // A goodbye says that all that was taken has been seen to.
  if (in_order)
    run_while([&] { return !who.ended() && who.links().outgoing() > 0; }, 1s);
  if (!who.ended())
    end(node, in_order,
        how == node::stop_kind::drain ? "it was drained" : "it is to restart");
  at(node).left = in_order && how == node::stop_kind::drain && !may_return;
}

// Gives everything away, or saves it for the return.
bool cluster::impl::leave(std::size_t node, node::stop_kind how) {
  auto& who = live(node);
  auto is_up_beside = [&](const auto& one) {
    return one.first != at(node).id && one.second.liveness == liveness::up;
  };
  auto deadline = options_.settings.stop_deadline;
  if (std::ranges::none_of(who.core().map().nodes(), is_up_beside))
    for (last_work work{time_.now(), deadline};
         !who.ended() && work.goes_on(time_.now(), who.plane().counters());)
      run_for(last_work::pause);
  if (who.ended())
    return false;
  who.post([how](coordinator_actor& c) {
    c.depart(how == node::stop_kind::drain ? departure::goal::leave
                                           : departure::goal::restart);
  });
  auto goes = [&] { return !who.ended() && !who.left(); };
  auto relays = [&] { return !who.ended() && who.plane().relays_answers(); };
  run_while([&] { return goes() && who.serves(); }, 1h); // it ends by itself
  run_while(relays, who.serves() ? relays_before_restart : deadline);
  if (goes())
    who.post([](coordinator_actor& c) { c.core().clients_gone(); });
  run_while(goes, 1h);
  return !who.ended() && who.left()->in_order;
}

} // namespace troupe::testing
