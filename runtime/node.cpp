// The parts of a node and what passes between them.
#include <troupe/runtime/node.hpp>

#include <algorithm>
#include <future>
#include <tuple>
#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/handling.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/actors/scheduling/scheduler.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/region_settings.hpp>

namespace troupe {

// -- node: a thin door --------------------------------------------------------

node::node(node_options options)
    : impl_(std::make_unique<impl>(std::move(options))) {
}

node::~node() {
  if (impl_->is_forked()) // it would wait for threads that are not there
    std::ignore = impl_.release();
}

failure node::start() {
  if (impl_->is_forked())
    return {errc::wrong_state,
            "the node was created before a fork, and has lost its threads",
            "fork first, then create the node"};
  return impl_->start();
}

void node::stop(stop_kind how) {
  if (impl_->is_forked())
    return;
  if (!partition_scope::is_in(system()))
    return impl_->stop(how);
  logger().warn(
      "node::stop in a partition would deadlock: treating it as request_stop");
  request_stop(how);
}

failure node::left_behind() const {
  return impl_->left_behind();
}

void node::request_stop(stop_kind how) noexcept {
  impl_->request_stop(how);
}

node::reloaded node::reload() {
  return impl_->reload();
}

void node::request_reload() noexcept {
  impl_->request_reload();
}

node::end node::wait() {
  return impl_->wait();
}

caf::actor_system& node::system() {
  return *impl_->system_;
}

std::string node::address() const {
  return impl_->address_;
}

std::string node::http_address() const {
  return impl_->http_ ? impl_->http_->server().address() : std::string{};
}

std::string node::http_url() const {
  return impl_->http_ ? impl_->http_->server().url() : std::string{};
}

std::string node::name() const {
  return impl_->identity_.name;
}

void node::subscribe(const caf::actor& who) {
  // A router would make a dead letter of each event, which is an event.
  if (!who || dynamic_cast<router*>(caf::actor_cast<caf::abstract_actor*>(who)))
    return logger().error("subscribe takes an actor, not a router: subscribe "
                          "an actor that forwards the events");
  impl_->events_.subscribe(*impl_->system_, who);
}

bool node::hosts(const std::string& region) const {
  std::lock_guard guard{impl_->regions_mutex_};
  auto& all = impl_->regions_;
  auto found = all.find(region);
  return found != all.end() && found->second.hosts;
}

region node::host(const std::string& name, region_options options,
                  partition_factory make) {
  return impl_->host(name, std::move(options), std::move(make));
}

region node::proxy_region(const std::string& name, region_options options) {
  return impl_->host(name, std::move(options), nullptr);
}

void node::add_strategy(const std::string& name, placement_function place) {
  auto made = make_strategy(name, std::move(place));
  if (auto* strategy = std::get_if<placement_strategy_ptr>(&made))
    impl_->strategies_[name] = *strategy;
}

// -- assembly -----------------------------------------------------------------

node::impl::impl(node_options options)
    : options_(std::move(options)), live_(options_) {
  tidy(options_);
  use_run_queue(config_);
  config_.add_error_category(
      error_category,
      [](std::uint8_t code, caf::atom_value, const caf::message& context) {
        std::string out{to_string(static_cast<errc>(code))};
        if (context.size() == 1 && context.match_element<std::string>(0))
          out += ": " + context.get_as<std::string>(0);
        return out;
      });
  if (options_.configure_caf)
    options_.configure_caf(config_);
  if (caf::get_or(config_, "scheduler.max-threads", std::size_t{1}) == 0)
    config_.set("scheduler.max-threads", 1); // as half of one processor
  system_ = std::make_unique<caf::actor_system>(config_);
  arrivals_.emplace(*system_);
  member_.emplace(*system_, *this);
}

void node::impl::await_actors() {
  auto& actors = system_->registry();
  auto patience = std::max<boot_time>(live_.now().settings.stop_deadline,
                                      std::chrono::seconds{1});
  auto done = std::async(std::launch::async | std::launch::deferred,
                         [&] { system_->await_all_actors_done(); });
  while (done.wait_for(patience) == std::future_status::timeout)
    logger().warn("{}: shutdown is waiting for {} application actors: make "
                  "them quit, or release their handles and timers",
                  identity_.name, actors.running());
  done.get();
}

node::impl::~impl() {
  stop(stop_kind::now);
  if (auto* service = member_->entities()) {
    service->stop(); // the node may never have started
    service->join();
  }
  // Waits for the user's actors; they may still send to routers meanwhile. What
  // makes partitions may hold handles of theirs.
  std::unique_lock guard{regions_mutex_};
  auto regions = std::exchange(regions_, {});
  guard.unlock();
  regions.clear();
  events_.let_go();
  if (links_)
    links_->join();
  // What the system does first, too; but they could not reach it by then.
  if (system_->await_actors_before_shutdown())
    await_actors();
  activity_.reset(); // its thread reads the plane
  pools_.clear();
  system_.reset();
  arrivals_.reset(); // the last context of actors that ran there
  member_.reset();
}

failure node::impl::check_region(const hosted_region& region) const {
  if (region.only && !options_.join.empty())
    return {errc::invalid_setting,
            "`only` runs a single partition standalone, but the node joins a "
            "cluster",
            "leave out `only` or `join`"};
  return check_settings(region.settings,
                        strategies_.contains(region.settings.strategy));
}

failure node::impl::check_regions() const {
  std::lock_guard guard{regions_mutex_};
  for (auto& [name, region] : regions_)
    if (auto why = flaws_.at(name) ? flaws_.at(name) : check_region(region))
      return {errc::invalid_setting, "region '" + name + "': " + why.detail,
              why.hint};
  return {};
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
    return {name, member_->plane().find(name)->router};
  bool is_late = phase_ != phase::made; // else `start` checks it
  if (is_late && !flaw && region.hosts)
    flaw = check_region(region);
  // The map would refuse it too, but only when the first one is replaced.
  if (!flaw && was_hosted)
    if (auto there = mirror_.find(name);
        there && !there->agrees(region.settings, mirror_.state().level))
      flaw = other_settings(region.settings, there->settings);
  if (is_late && flaw) {
    guard.unlock();
    refuse_region(name, flaw);
    return {name, member_->plane().region(name, partitions).router};
  }
  if (region.hosts)
    failures_.expect(name);
  if (region.hosts && options.blocking_threads > 0)
    region.threads = pools_
                         .emplace_back(std::make_unique<blocking_pool>(
                             *system_, options.blocking_threads))
                         .get();
  regions_[name] = region; // as asked for
  flaws_[name] = flaw;
  region.settings.partitions = partitions;
  if (temporary_ && region.hosts && region.settings.durable())
    logger().error(
        "region '{}' is durable, but its local data is deleted when this node "
        "stops: set a directory with --data or node_options::data, or spawn "
        "the region before starting the node",
        for_people(name));
  return {name, member_->host(region).router};
}

void node::impl::refuse_region(const std::string& name, const failure& why) {
  event out;
  out.set_kind(proto::EVENT_KIND_REFUSED);
  out.set_local(true);
  out.set_time_ms(cluster_ms(member_->plane()));
  out.set_region(name);
  out.set_text(why.detail + "; " + why.hint);
  happened(out);
}

// -- from partitions and senders ----------------------------------------------

void node::impl::plane_wakes() {
  member_->tell(coordinator_wake{});
}

void node::impl::handler_failed(handler_failure what) {
  if (auto* region = member_->plane().find(what.region))
    region->meter->count_errors(errc::handler_failed);
  auto left_out = failures_.add(what.region, boot_now());
  if (!left_out)
    return;
  auto more = *left_out > 0 ? "; " + std::to_string(*left_out)
                                  + " similar lines were suppressed"
                            : "";
  if (failures_.is_new(what) || *left_out > 0)
    logger().warn("{}: region '{}', partition {}: {} failed: {}{}{}",
                  identity_.name, for_people(what.region), what.partition,
                  what.where, what.why,
                  what.ends ? "; its actor is restarted" : "", more);
  if (!what.ends) // else the map says so
    happened(to_event(std::move(what), cluster_ms(member_->plane())));
}

void node::impl::lost_message(dead_letter letter) {
  happened(to_event(std::move(letter), cluster_ms(member_->plane())));
}

} // namespace troupe
