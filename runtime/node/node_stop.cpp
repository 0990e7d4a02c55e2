// From a member of a cluster to nothing.
#include <algorithm>
#include <filesystem>
#include <thread>

#include <caf/scoped_actor.hpp>

#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>

namespace troupe {

void node::impl::request_stop(stop_kind how) noexcept {
  int none = -1;
  stop_asked_.compare_exchange_strong(none, static_cast<int>(how));
  stop_signal_.release(); // safe in a signal handler, unlike a condition
}

void node::impl::request_reload() noexcept {
  reload_asked_ = true;
  stop_signal_.release();
}

node::end node::impl::wait() {
  for (;;) {
    stop_signal_.acquire();
    reload_if_asked();
    std::lock_guard guard{mutex_};
    if (stop_asked_ >= 0 || broken_)
      break;
  }
  stop_signal_.release(); // for the next one who waits
  end out;
  out.how = static_cast<stop_kind>(std::max(0, stop_asked_.load()));
  std::lock_guard guard{mutex_};
  if (broken_)
    out.why = *broken_;
  return out;
}

void node::impl::goes_on_leaving(const departing& what) {
  if (what.now == departing::stage::no_room)
    logger().error(
        "{}: no space in {} for the snapshots of its partitions: other nodes "
        "take them over, and it leaves; free disk space, then restart it",
        identity_.name, data_);
  member_->set_departure_state(what);
}

bool node::impl::is_alone() {
  return std::ranges::none_of(mirror_.nodes(), [&](auto& one) {
    return one.first != identity_.node && one.second.liveness == liveness::up;
  });
}

void node::impl::begin_repair_wait() {
  disk_->logged().look_at_files();
  std::vector<std::string> names;
  for (auto id : member_->damaged_nodes())
    names.push_back(for_people(mirror_.name_of(id)));
  if (has_damage() || !names.empty())
    logger().info(
        "{}: shutdown is waiting for the repair of a corrupt log on {}",
        identity_.name, list_of(names, "this node"));
}

void node::impl::stop_serving_clients() {
  if (http_)
    http_->server().drain();
}

// Returns true if no other node waits for this one.
bool node::impl::leave(stop_kind how) {
  using outcome = shutdown_sequence::outcome;
  shutdown_sequence sequence{*member_, *this,
                             how == stop_kind::drain ? departure::goal::leave
                                                     : departure::goal::restart,
                             live_.now().settings};
  auto result = sequence.advance();
  for (; !result; result = sequence.advance()) {
    bool has_left = member_->departure_state().now == departing::stage::ended;
    if (std::lock_guard guard{mutex_}; broken_ && !has_left)
      return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
  if (result == outcome::stuck) {
    logger().error(
        "{}: graceful shutdown did not finish: stopping as in a crash",
        identity_.name);
    return false;
  }
  tell_of_saved(member_->departure_state());
  tell_of_unsaved(member_->departure_state());
  return result == outcome::orderly;
}

void node::impl::warn_of_broken_quorum() const {
  auto voters = mirror_.state().members.voters;
  auto self = mirror_.node(identity_.node);
  if (!self || std::ranges::count(voters, self->id) == 0
      || 2 * mirror_.voters_up_beside(self->id) > voters.size())
    return;
  // It is no accident if all nodes are stopping.
  bool others_stay = std::ranges::any_of(mirror_.nodes(), [&](auto& one) {
    return one.first != self->id && one.second.available();
  });
  std::vector<std::string> names;
  for (auto id : voters)
    names.push_back(mirror_.name_of(id));
  logger().log(others_stay ? spdlog::level::warn : spdlog::level::info,
               "{}: this stop breaks the quorum: no majority of the voters "
               "remains ({}), and the cluster is unavailable until one more "
               "is back with its data directory; to shrink a cluster, use: "
               "troupectl remove NODE",
               identity_.name, list_of(names));
}

void node::impl::tell_of_saved(const departing& end) const {
  if (temporary_ && end.any_saved && !(end.last && end.alone))
    logger().warn(
        "{}: it has no data directory: the state of its partitions is "
        "discarded when it stops; drain such nodes before the others stop",
        identity_.name);
  else if (end.last && !end.alone && end.any_saved)
    logger().info("{}: the state of partitions that no other node takes over "
                  "is saved in {}",
                  identity_.name, data_);
  else if (end.last && end.alone && (temporary_ || end.kept == 0))
    logger().info("{}: the last running node: {}", identity_.name,
                  temporary_ ? "its state is discarded when it stops"
                             : "its state is saved in " + data_);
  else if (end.last && end.alone)
    logger().error("{}: the last running node, and no space in {}: {} "
                   "partitions lose their state",
                   identity_.name, data_, end.kept);
  if (!end.alone && !end.only_vote && (end.votes || !end.let_go))
    warn_of_broken_quorum();
  if (end.last && end.only_vote && !end.alone)
    logger().warn("{}: it is the only voter: the other nodes cannot elect a "
                  "leader until it is restarted",
                  identity_.name);
  if (!end.down.empty())
    logger().warn("{}: no other node is running; returning nodes cannot elect "
                  "a leader until {} is restarted: {}",
                  identity_.name, identity_.name, end.down);
}

void node::impl::tell_of_unsaved(const departing& end) const {
  auto is_durable = [](auto& region) { return region.settings.durable(); };
  auto* kept = std::ranges::any_of(mirror_.regions(), is_durable)
                   ? "; durable partitions recover from their replicas"
                   : "";
  if (end.kept > 0 && !end.last)
    logger().warn(
        "{}: {} partitions that no other node took over stop with it{}",
        identity_.name, end.kept, kept);
  else if (!end.in_order && end.any_unsaved && !end.refused.empty())
    logger().warn("{}: stopping without handing over its partitions: {}{}",
                  identity_.name, end.refused, kept);
  else if (!end.in_order && end.any_unsaved)
    logger().warn("{}: not all partitions were saved in time: the rest stop as "
                  "in a crash{}",
                  identity_.name, kept);
}

failure node::impl::left_behind() const {
  std::lock_guard guard{mutex_};
  if (broken_ && broken_->code == errc::data_directory)
    return *broken_;
  if (temporary_)
    return {};
  if (auto why = health_.damage.unmended(); !why.empty())
    return {errc::data_directory,
            "stopping before its corrupt log is repaired, and cannot restart "
            "with this directory: "
                + why,
            "keep " + data_
                + "; if troupectl health reports all partitions healthy "
                  "without this node, start it with an empty directory; "
                  "otherwise see troupectl raft recover DIR"};
  auto last_copies = member_->departure_state().last_copies;
  if (last_copies == 0)
    return {};
  return {errc::data_directory,
          std::to_string(last_copies)
              + " partitions have no replica on any remaining node",
          "keep " + data_
              + "; to retire it, restart the node while another host of its "
                "regions is running, and stop it once this has succeeded: "
                "troupectl drain "
              + identity_.name};
}

void node::impl::say_goodbye() {
  constexpr auto longest = shutdown_sequence::goodbye_limit;
  auto& unknown = member_->plane().counters().unknown;
  std::uint64_t before = unknown;
  auto began = boot_now();
  links_->stop(longest);
  // Else all were taken, though nobody has said yet that they were processed.
  if (boot_now() - began >= longest && unknown > before)
    logger().warn("{}: not all nodes have acknowledged its messages: up to {} "
                  "messages may be lost",
                  identity_.name, unknown - before);
}

void node::impl::stop_core() {
  auto coordinator = member_->end();
  if (!coordinator)
    return;
  caf::scoped_actor self{*system_};
  caf::anon_send(coordinator, coordinator_task{[&](coordinator_actor& c) {
                   has_killed(c.shut_down());
                 }});
  auto patience = std::max<boot_time>(live_.now().settings.stop_deadline,
                                      std::chrono::seconds{1});
  auto await_end = [&](const caf::actor& who, auto what_it_runs) {
    self->monitor(who);
    bool ended = false;
    while (!ended)
      self->receive(
          [&](const caf::down_msg&) { ended = true; },
          caf::after(patience) >>
              [&] {
                logger().error(
                    "{}: shutdown is waiting for {}, which has not returned",
                    identity_.name, what_it_runs());
              });
  };
  await_end(coordinator,
            [] { return "the coordinator, or a constructor of a partition"; });
  for (auto& one : std::exchange(killed_, {}))
    await_end(one, [&] {
      auto& is = *caf::actor_cast<partition*>(one);
      return "a handler of partition " + std::to_string(is.number())
             + " of region " + is.region();
    });
}

void node::impl::stop(stop_kind how) {
  auto before = phase_.exchange(phase::stopping);
  if (before == phase::stopping || before == phase::stopped) {
    phase_ = before;
    return;
  }
  if (before == phase::started)
    look_at_directory();
  storage_.stop();
  bool wished = before == phase::started && !broken_ && how != stop_kind::now;
  bool in_order = wished && leave(how);
  if (http_)
    http_->server().stop();
  if (inquiries_)
    inquiries_->stop();
  member_->plane().stop();
  // A goodbye says that all that was taken has been seen to.
  if (links_ && in_order)
    say_goodbye();
  else if (links_)
    links_->abandon();
  stop_core();
  member_->plane().end();
  log_all(events_.take_lines(boot_now(), true)); // such as last dead letters
  if (spans_)
    spans_->stop();
  time_note_.reset();
  store_.stop();
  if (disk_)
    disk_->stop();
  health_.damage.stop();
  if (auto why = left_behind(); why && !broken_)
    logger().error("{}: {}; {}", identity_.name, why.detail, why.hint);
  disk_.reset();
  lock_.reset();
  if (temporary_) {
    std::error_code ignored;
    std::filesystem::remove_all(data_, ignored);
  }
  phase_ = phase::stopped;
  changed_.notify_all();
  request_stop(how);
  logger().flush(); // the program may end now, in whatever way
}

} // namespace troupe
