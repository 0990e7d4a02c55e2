#include <troupe/runtime/node/node_impl.hpp>

#include <filesystem>
#include <future>

#include <caf/scoped_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/scheduling/spawn_from_any_thread.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/region_settings.hpp>

namespace troupe {

node::impl::impl(caf::actor_system* borrowed, node_options options)
    : node_(std::move(options)) {
  tidy(node_.options);
  node_.identity.name = node_.options.name;
  node_.system =
      borrowed ? borrowed
               : &node_.own_system.emplace(node_.options.configure_caf).get();
  node_.actors.emplace(*node_.system, observer_);
}

bool node::impl::finish() {
  std::call_once(finished_, [this] {
    stop(stop_kind::now);
    shutdown_.await_functions();
    logger().flush();
  });
  return !shutdown_.has_hung_threads();
}

bool node::impl::dismantle() {
  // Waits for the user's actors; they may still send to routers meanwhile. What
  // makes partitions may hold handles of theirs.
  std::unique_lock guard{regions_mutex_};
  auto regions = std::exchange(regions_, {});
  guard.unlock();
  regions.clear();
  node_.events.subscribers.end();
  auto& plane = node_.actors->plane();
  auto await = [&](const char* what, std::function<void()> step) {
    return shutdown_.await(what, std::move(step));
  };
  auto awaits_actors =
      node_.own_system && node_.system->await_actors_before_shutdown();
  if (node_.own_system)
    node_.own_system->release_thread();
  bool has_ended =
      (!node_.links || await("its links", [this] { node_.links->join(); }))
      && await("the function of an observer",
               [this] { end_function_observers(); })
      // The system does this too, but they could not reach it by then.
      && (!awaits_actors || shutdown_.await_actors())
      && await("a partition, or a thread that sends to one",
               [this, &plane] {
                 plane.partitions().await_all();
                 plane.lifetime()->close();
                 node_.activity.reset(); // its thread reads the plane
                 pools_.clear();
               })
      && await("a thread of its actor system",
               [this] { node_.own_system.reset(); });
  if (has_ended) {
    node_.arrivals.clear();
    node_.actors.reset();
  }
  logger().flush();
  return has_ended;
}

void node::impl::observe(
    std::function<void(const cluster_view&, const event&)> f) {
  auto observer = [f = std::move(f)]() -> caf::behavior {
    return {[f](const cluster_view& now, const event& cause) {
      try {
        f(now, cause);
      } catch (...) {
        logger().error("the function of an observer has failed: {}",
                       text_of(error_of(std::current_exception())));
      }
    }};
  };
  auto actor = spawn_from_any_thread(
      [&] { return node_.system->spawn(std::move(observer)); });
  node_.actors->plane().views().add_observer(actor);
  std::lock_guard guard{regions_mutex_};
  function_observers_.push_back(std::move(actor));
}

// They handle what they have got, and are never called after the node's end.
void node::impl::end_function_observers() {
  std::unique_lock guard{regions_mutex_};
  auto observers = std::exchange(function_observers_, {});
  guard.unlock();
  if (observers.empty())
    return;
  caf::scoped_actor self{*node_.system};
  for (auto& one : observers)
    self->send_exit(one, caf::exit_reason::user_shutdown);
  self->wait_for(observers);
}

node::end node::impl::wait() {
  for (;;) {
    node_.stop_signal.acquire();
    reloader_.reload_if_asked();
    std::lock_guard guard{node_.mutex};
    if (node_.stop_asked >= 0 || node_.broken)
      break;
  }
  node_.stop_signal.release(); // for the next one who waits
  end out;
  out.how = static_cast<stop_kind>(std::max(0, node_.stop_asked.load()));
  std::lock_guard guard{node_.mutex};
  if (node_.broken)
    out.why = *node_.broken;
  return out;
}

void node::impl::stop(stop_kind how) {
  auto before = node_.phase.exchange(node_phase::stopping);
  if (before == node_phase::stopping || before == node_phase::stopped) {
    node_.phase = before;
    return;
  }
  if (before == node_phase::started)
    shutdown_.await_disk("a check of its data directory",
                         [this] { node_.check_directory(); });
  shutdown_.await_disk("a backup or compaction",
                       [this] { node_.storage.stop(); });
  bool wished =
      before == node_phase::started && !node_.broken && how != stop_kind::now;
  bool in_order = wished && shutdown_.leave(how);
  shutdown_.await("its health checks or HTTP server", [this] {
    node_.health.stop();
    if (node_.http)
      node_.http->server().stop();
    if (node_.others)
      node_.others->stop();
  });
  node_.actors->plane().stop();
  // A goodbye says that all that was taken has been seen to.
  if (node_.links && in_order)
    shutdown_.say_goodbye();
  else if (node_.links)
    node_.links->abandon();
  shutdown_.stop_core();
  node_.actors->plane().end();
  node_.log_all(
      node_.events.take_lines(boot_now(), true)); // such as last dead letters
  if (node_.spans)
    shutdown_.await("the export of spans", [this] { node_.spans->stop(); });
  shutdown_.await_disk("its disk", [this] {
    node_.saved_time.reset();
    node_.store.stop();
    if (node_.disk)
      node_.disk->stop();
    node_.health.damage.stop();
  });
  if (auto why = shutdown_.left_behind(); why && !node_.broken)
    logger().error("{}: {}; {}", node_.name(), why.detail, why.hint);
  if (!shutdown_.has_hung_threads()) {
    node_.disk.reset();
    node_.directory.reset();
  }
  if (node_.temporary && !node_.directory) {
    std::error_code ignored;
    std::filesystem::remove_all(node_.data, ignored);
  }
  node_.phase = node_phase::stopped;
  node_.changed.notify_all();
  node_.request_stop(how);
  logger().flush(); // the program may end now, in whatever way
}

service_state node::impl::state_for_systemd() const {
  using stage = service_state::stage;
  auto map = node_.mirror.state();
  bool is_alive = !map.stuck_for(boot_now(), node_.options.settings);
  if (node_.phase > node_phase::started || node_.stop_asked >= 0)
    return {stage::stopping, is_alive, "stopping"};
  if (node_.phase == node_phase::started)
    return {stage::running, is_alive,
            map.lease_end > boot_now()
                ? "running"
                : "no majority of the voters is reachable"};
  std::unique_lock guard{node_.mutex};
  bool has_entry = node_.entry.has_value();
  guard.unlock();
  auto reason = has_entry ? node_.entry->waits_for().sentence : "";
  return {stage::starting, is_alive,
          "waiting for the cluster" + (reason.empty() ? "" : ": " + reason)};
}

failure node::impl::check_region(const hosted_region& region) const {
  if (region.only && !node_.options.join.empty())
    return {errc::invalid_setting,
            "`only` runs a single partition standalone, but the node joins a "
            "cluster",
            "leave out `only` or `join`"};
  return check_settings(region.settings,
                        node_.strategies.contains(region.settings.strategy));
}

failure node::impl::check_regions() const {
  std::lock_guard guard{regions_mutex_};
  for (auto& [name, region] : regions_)
    if (auto why = flaws_.at(name) ? flaws_.at(name) : check_region(region))
      return {errc::invalid_setting, "region '" + name + "': " + why.detail,
              why.hint};
  return {};
}

failure node::impl::check_new_regions() const {
  std::lock_guard guard{regions_mutex_};
  for (auto& [name, region] : regions_)
    if (auto why = check_creation(region); why && !node_.mirror.find(name))
      return {why.code, "region '" + name + "': " + why.detail, why.hint};
  return {};
}

failure node::impl::check_late_region(const hosted_region& region) const {
  if (region.needs_directory && lacks_directory())
    return {errc::data_directory,
            "it has a state, but this node deletes its data directory",
            "spawn the region before the node starts, or set a directory with "
            "--data or node_options::data"};
  if (node_.phase == node_phase::started
      && !node_.mirror.find(region.settings.name))
    if (auto why = check_creation(region))
      return why;
  return check_region(region);
}

region node::impl::host(const std::string& name, region_options options,
                        partition_factory make) {
  hosted_region region;
  auto flaw = read_region(name, options, std::move(make), region);
  auto partitions = std::clamp(options.partitions, 1u, partitions_max);
  std::unique_lock guard{regions_mutex_};
  auto known = regions_.find(name);
  bool was_hosted = known != regions_.end() && known->second.hosts;
  if (!region.hosts && was_hosted)
    return {name, node_.actors->plane().find(name)->router};
  bool is_late = node_.phase != node_phase::made; // else `start` checks it
  if (is_late && !flaw && region.hosts)
    flaw = check_late_region(region);
  // The map would refuse it too, but only when the first one is replaced.
  if (!flaw && was_hosted)
    if (auto there = node_.mirror.find(name);
        there && !there->agrees(region.settings))
      flaw = other_settings(region.settings, there->settings);
  if (is_late && flaw) {
    guard.unlock();
    refuse_region(name, flaw);
    return {name, node_.actors->plane().region(name, partitions).router};
  }
  if (region.hosts)
    observer_.will_host(name);
  if (region.hosts && options.blocking_threads > 0)
    region.threads = pools_
                         .emplace_back(std::make_unique<blocking_pool>(
                             *node_.system, options.blocking_threads))
                         .get();
  regions_[name] = region; // as asked for
  flaws_[name] = flaw;
  region.settings.partitions = partitions;
  region.state.lacks_directory = lacks_directory();
  if (region.hosts)
    node_.health.set_refusal(name, {});
  return {name, node_.actors->host(region).router};
}

bool node::impl::hosts(const std::string& region) const {
  std::lock_guard guard{regions_mutex_};
  auto& all = regions_;
  auto found = all.find(region);
  return found != all.end() && found->second.hosts;
}

} // namespace troupe
