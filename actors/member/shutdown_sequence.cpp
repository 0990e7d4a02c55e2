#include <troupe/actors/member/shutdown_sequence.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

shutdown_sequence::shutdown_sequence(member& node, ports& host,
                                     departure::goal goal,
                                     const cluster_settings& settings)
    : node_(node),
      host_(host),
      goal_(goal),
      settings_(settings),
      now_(node.plane().now()) {
  time_left_ = begin_step();
}

auto shutdown_sequence::advance() -> std::optional<outcome> {
  // A pause of the whole process counts as one second at most.
  auto before = std::exchange(now_, node_.plane().now());
  time_left_ -= std::min<boot_time>(now_ - before, std::chrono::seconds{1});
  while (step_ != step::done) {
    if (time_left_ > boot_time{0} && has_work())
      return std::nullopt;
    if (step_ == step::repair)
      repair_time_ = time_left_;
    step_ = static_cast<step>(static_cast<int>(step_) + 1);
    time_left_ = begin_step();
  }
  if (!has_reached(departing::stage::ended))
    return outcome::stuck;
  return node_.departure_state().in_order ? outcome::orderly
                                          : outcome::incomplete;
}

bool shutdown_sequence::has_reached(departing::stage stage) const {
  return node_.departure_state().now == stage;
}

boot_time shutdown_sequence::begin_step() {
  // The departure ends by itself. This limit is for a blocked coordinator.
  auto departure_limit = settings_.drain * 2 + settings_.stop_deadline
                         + settings_.move_step + std::chrono::seconds{60};
  // A node that keeps its partitions hurries, because they are unavailable.
  bool is_empty = has_reached(departing::stage::serves_nobody);
  boot_time client_limit =
      is_empty ? settings_.stop_deadline : std::chrono::seconds{1};
  auto await_calls = [&](boot_time limit) {
    if (!node_.entities())
      return boot_time{0};
    calls_have_finished_ = node_.entities()->barrier();
    return limit;
  };
  switch (step_) {
  case step::repair:
  case step::last_repair:
    if (repair_time_ > boot_time{0})
      host_.begin_repair_wait();
    return repair_time_;
  case step::calls:
    return await_calls(node_.plane().stops().restarts()
                           ? client_limit
                           : settings_.stop_deadline);
  case step::local_work:
    local_work_.emplace(now_);
    return settings_.stop_deadline;
  case step::hand_over:
    node_.post([goal = goal_](coordinator_actor& x) { x.depart(goal); });
    return departure_limit;
  case step::last_calls:
    if (is_empty)
      host_.stop_serving_clients();
    return await_calls(client_limit);
  case step::relays:
    return client_limit;
  case step::leave:
    if (!is_empty)
      break;
    node_.post([](coordinator_actor& x) { x.core().clients_gone(); });
    return departure_limit;
  case step::done:
    break;
  }
  return boot_time{0};
}

bool shutdown_sequence::has_work() {
  switch (step_) {
  case step::repair:
  case step::last_repair:
    return host_.has_damage() || !node_.damaged_nodes().empty();
  case step::calls:
  case step::last_calls:
    return !calls_have_finished_();
  case step::local_work:
    return host_.is_alone()
           && local_work_->goes_on(now_, node_.plane().counters());
  case step::hand_over:
    return !has_reached(departing::stage::serves_nobody)
           && !has_reached(departing::stage::ended);
  case step::relays:
    return node_.plane().streams().relays_responses();
  case step::leave:
    return !has_reached(departing::stage::ended);
  case step::done:
    break;
  }
  return false;
}

} // namespace troupe
