#include <troupe/runtime/node/graceful_shutdown.hpp>

#include <atomic>
#include <future>
#include <thread>

#include <caf/scoped_actor.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

bool graceful_shutdown::is_alone() {
  return std::ranges::none_of(node_.mirror.nodes(), [&](auto& one) {
    return one.first != node_.identity.node
           && one.second.liveness == liveness::up;
  });
}

void graceful_shutdown::begin_repair_wait() {
  node_.disk->logged().check_files();
  std::vector<std::string> names;
  for (auto id : node_.actors->damaged_nodes())
    names.push_back(for_people(node_.mirror.name_of(id)));
  if (has_damage() || !names.empty())
    logger().info(
        "{}: shutdown is waiting for the repair of a corrupt log on {}",
        node_.name(), list_of(names, "this node"));
}

void graceful_shutdown::stop_serving_clients() {
  if (node_.http)
    node_.http->server().drain();
}

// Returns true if no other node waits for this one.
bool graceful_shutdown::leave(node::stop_kind how) {
  using outcome = shutdown_sequence::outcome;
  shutdown_sequence sequence{*node_.actors, *this,
                             how == node::stop_kind::drain
                                 ? departure::goal::leave
                                 : departure::goal::restart,
                             node_.live.now().settings};
  auto result = sequence.advance();
  for (; !result; result = sequence.advance()) {
    bool has_left =
        node_.actors->departure_state().now == departing::stage::ended;
    if (std::lock_guard guard{node_.mutex}; node_.broken && !has_left)
      return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
  if (result == outcome::stuck) {
    logger().error(
        "{}: graceful shutdown did not finish: stopping as in a crash",
        node_.name());
    return false;
  }
  tell_of_saved(node_.actors->departure_state());
  tell_of_unsaved(node_.actors->departure_state());
  return result == outcome::orderly;
}

void graceful_shutdown::warn_of_broken_quorum() const {
  auto voters = node_.mirror.state().members.voters;
  auto self = node_.mirror.node(node_.identity.node);
  if (!self || std::ranges::count(voters, self->id) == 0
      || 2 * node_.mirror.voters_up_beside(self->id) > voters.size())
    return;
  // It is no accident if all nodes are stopping.
  bool others_stay = std::ranges::any_of(node_.mirror.nodes(), [&](auto& one) {
    return one.first != self->id && one.second.available();
  });
  std::vector<std::string> names;
  for (auto id : voters)
    names.push_back(node_.mirror.name_of(id));
  logger().log(others_stay ? spdlog::level::warn : spdlog::level::info,
               "{}: this stop breaks the quorum: no majority of the voters "
               "remains ({}), and the cluster is unavailable until one more "
               "is back with its data directory; to shrink a cluster, use: "
               "troupectl remove NODE",
               node_.name(), list_of(names));
}

void graceful_shutdown::tell_of_saved(const departing& end) const {
  if (node_.temporary && end.any_saved && !(end.last && end.alone))
    logger().warn(
        "{}: it has no data directory: the state of its partitions is "
        "discarded when it stops; drain such nodes before the others stop",
        node_.name());
  else if (end.last && !end.alone && end.any_saved)
    logger().info("{}: the state of partitions that no other node takes over "
                  "is saved in {}",
                  node_.name(), node_.data);
  else if (end.last && end.alone && (node_.temporary || end.kept == 0))
    logger().info("{}: the last running node: {}", node_.name(),
                  node_.temporary ? "its state is discarded when it stops"
                                  : "its state is saved in " + node_.data);
  else if (end.last && end.alone)
    logger().error("{}: the last running node, and no space in {}: {} "
                   "partitions lose their state",
                   node_.name(), node_.data, end.kept);
  if (!end.alone && !end.only_vote && (end.votes || !end.let_go))
    warn_of_broken_quorum();
  if (end.last && end.only_vote && !end.alone)
    logger().warn("{}: it is the only voter: the other nodes cannot elect a "
                  "leader until it is restarted",
                  node_.name());
  if (!end.down.empty())
    logger().warn("{}: no other node is running; returning nodes cannot elect "
                  "a leader until {} is restarted: {}",
                  node_.name(), node_.name(), end.down);
}

void graceful_shutdown::tell_of_unsaved(const departing& end) const {
  auto is_durable = [](auto& region) { return region.settings.durable(); };
  auto* kept = std::ranges::any_of(node_.mirror.regions(), is_durable)
                   ? "; durable partitions recover from their replicas"
                   : "";
  if (end.has_saved_alone)
    logger().warn("{}: stopping without handing over its partitions{}; their "
                  "states are saved in {}, and resume if this node returns "
                  "before another one starts them{}",
                  node_.name(), end.refused.empty() ? "" : ": " + end.refused,
                  node_.data, kept);
  else if (end.kept > 0 && !end.last)
    logger().warn(
        "{}: {} partitions that no other node took over stop with it{}",
        node_.name(), end.kept, kept);
  else if (!end.in_order && end.any_unsaved && !end.refused.empty())
    logger().warn("{}: stopping without handing over its partitions: {}{}",
                  node_.name(), end.refused, kept);
  else if (!end.in_order && end.any_unsaved)
    logger().warn("{}: not all partitions were saved in time: the rest stop as "
                  "in a crash{}",
                  node_.name(), kept);
}

failure graceful_shutdown::left_behind() const {
  std::lock_guard guard{node_.mutex};
  if (node_.broken && node_.broken->code == errc::data_directory)
    return *node_.broken;
  if (!hung_.empty())
    return {errc::overrun,
            "it has stopped without waiting any longer for " + list_of(hung_),
            "their work is repeated after a restart, as after a crash; give "
            "each call to another system a timeout, and check the disk"};
  if (node_.temporary)
    return {};
  if (auto why = node_.health.damage.unrepaired(); !why.empty())
    return {errc::data_directory,
            "stopping before its corrupt log is repaired, and cannot restart "
            "with this directory: "
                + why,
            "keep " + node_.data
                + "; if troupectl health reports all partitions healthy "
                  "without this node, start it with an empty directory; "
                  "otherwise see troupectl raft recover DIR"};
  auto last_copies = node_.actors->departure_state().last_copies;
  if (last_copies == 0)
    return {};
  return {errc::data_directory,
          std::to_string(last_copies)
              + " partitions have no replica on any remaining node",
          "keep " + node_.data
              + "; to retire it, restart the node while another host of its "
                "regions is running, and stop it once this has succeeded: "
                "troupectl drain "
              + node_.name()};
}

void graceful_shutdown::say_goodbye() {
  constexpr auto longest = shutdown_sequence::goodbye_limit;
  auto& unknown = node_.actors->plane().counters().unknown;
  std::uint64_t before = unknown;
  auto began = boot_now();
  node_.links->stop(longest);
  // Else all were taken, though nobody has said yet that they were processed.
  if (boot_now() - began >= longest && unknown > before)
    logger().warn("{}: not all nodes have acknowledged its messages: up to {} "
                  "messages may be lost",
                  node_.name(), unknown - before);
}

// -- threads that may hang ----------------------------------------------------

// The future of `std::async` would wait for its thread.
static std::future<void> run_detached(std::function<void()> work) {
  std::packaged_task task{std::move(work)};
  auto result = task.get_future();
  std::thread{std::move(task)}.detach();
  return result;
}

static constinit std::atomic<bool> has_abandoned_any{false};

bool graceful_shutdown::process_has_hung_threads() {
  return has_abandoned_any;
}

bool graceful_shutdown::has_hung_threads() const {
  std::lock_guard guard{node_.mutex};
  return !hung_.empty();
}

// One cause often stops several threads.
boot_time graceful_shutdown::deadline(boot_time least) const {
  return has_hung_threads() ? std::chrono::seconds{2}
                            : std::max<boot_time>(
                                node_.live.now().settings.stop_deadline, least);
}

void graceful_shutdown::abandon(const std::string& what) {
  logger().error("{}: shutdown leaves behind {}, which has not ended",
                 node_.name(), what);
  has_abandoned_any = true;
  std::lock_guard guard{node_.mutex};
  hung_.push_back(what);
}

bool graceful_shutdown::await(const char* what, std::function<void()> step,
                              boot_time least) {
  auto ended = run_detached([step = std::move(step)] {
    step();
    CAF_SET_LOGGER_SYS(nullptr); // the system would wait for this thread's end
  });
  if (ended.wait_for(deadline(least)) == std::future_status::timeout) {
    abandon(what);
    return false;
  }
  ended.get();
  return true;
}

void graceful_shutdown::await_functions() {
  constexpr std::chrono::seconds quiet{2};
  auto* service = node_.actors->entities();
  if (!service)
    return;
  service->stop(); // the node may never have started
  auto joined = run_detached([service] { service->join(); });
  if (joined.wait_for(quiet) == std::future_status::ready)
    return;
  logger().warn("{}: waits for the function of an effect or mirror to "
                "return, or for a read from its disk",
                node_.name());
  if (joined.wait_for(deadline(quiet) - quiet) == std::future_status::ready)
    return;
  auto running = service->running_functions();
  for (auto& one : running)
    abandon(one);
  if (running.empty())
    abandon("a read from the entity store");
}

void graceful_shutdown::stop_core() {
  // Ending runs the callbacks of open calls, and waits for one that is running.
  auto ended = std::make_shared<caf::actor>();
  auto end = [this, ended] { *ended = node_.actors->end(); };
  bool has_ended = true;
  if (event_loop::current())
    end();
  else
    has_ended = await("the callback of an ask or call, or a procedure", end);
  auto coordinator =
      has_ended ? std::move(*ended) : node_.actors->take_coordinator();
  if (!coordinator)
    return;
  caf::scoped_actor self{*node_.system};
  caf::anon_send(coordinator, coordinator_task{[this](coordinator_actor& c) {
                   node_.killed = c.shut_down();
                 }});
  auto patience = deadline(std::chrono::seconds{10});
  auto await_end = [&](const caf::actor& who, auto what_it_runs) {
    self->monitor(who);
    bool has_ended = false;
    self->receive([&](const caf::down_msg&) { has_ended = true; },
                  caf::after(patience) >>
                      [&] {
                        self->demonitor(who);
                        abandon(what_it_runs());
                        // The others have had the same time.
                        patience = std::chrono::milliseconds{1};
                      });
    return has_ended;
  };
  if (!await_end(coordinator, [] {
        return "the coordinator, or a constructor of a partition";
      }))
    return;
  for (auto& one : std::exchange(node_.killed, {}))
    await_end(one, [&] {
      auto& is = *caf::actor_cast<partition*>(one);
      return "a handler of partition " + std::to_string(is.number())
             + " of region " + is.region();
    });
}

bool graceful_shutdown::await_actors() {
  constexpr std::chrono::seconds quiet{2};
  auto* system = node_.system;
  auto done = run_detached([system] { system->await_all_actors_done(); });
  if (done.wait_for(quiet) == std::future_status::ready)
    return true;
  logger().warn("{}: shutdown is waiting for {} application actors: make them "
                "quit, or release their handles and timers",
                node_.name(), system->registry().running());
  if (done.wait_for(deadline(2 * quiet) - quiet) == std::future_status::ready)
    return true;
  abandon("an actor of the application");
  return false;
}

} // namespace troupe
