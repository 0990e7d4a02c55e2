#include <troupe/runtime/testing/cluster.hpp>

#include <algorithm>
#include <stdexcept>

#include <troupe/runtime/node/region_settings.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

cluster::cluster(std::size_t nodes, std::uint64_t seed) {
  cluster_options options;
  options.seed = seed;
  impl_ = std::make_unique<impl>(nodes, std::move(options));
}

cluster::cluster(std::size_t nodes, cluster_options options)
    : impl_(std::make_unique<impl>(nodes, std::move(options))) {
}

cluster::~cluster() = default;

region cluster::host(const std::string& name, region_options options,
                     partition_factory make) {
  hosted_region region;
  auto why = read_region(name, options, std::move(make), region);
  if (!why)
    why = check_settings(region.settings,
                         impl_->strategies_.contains(options.strategy));
  if (auto* map = impl_->newest_map();
      !why && !impl_->regions_.contains(name) && !(map && map->region(name)))
    why = check_creation(region);
  if (why)
    throw std::logic_error{"region '" + name + "': " + why.detail + "; "
                           + why.hint};
  impl_->regions_[name] = region;
  for (auto& m : impl_->machines_)
    if (m->running)
      m->running->host(region);
  return {*impl_, name};
}

std::chrono::nanoseconds cluster::now() const {
  return impl_->time_.now() - timeline::beginning;
}

void cluster::run_for(std::chrono::nanoseconds span) {
  impl_->run_for(span);
}

void cluster::run_until(const std::function<bool()>& comes_true,
                        std::chrono::nanoseconds limit) {
  impl_->run_until(comes_true, limit,
                   "the condition of run_until did not come true");
}

void cluster::settle() {
  impl_->settle();
}

std::size_t cluster::size() const {
  return impl_->machines_.size();
}

bool cluster::running(std::size_t node) const {
  auto& one = impl_->at(node).running;
  return one && !one->ended();
}

std::optional<std::size_t> cluster::leader() const {
  auto* lead = impl_->leader();
  if (!lead)
    return std::nullopt;
  return impl_->index_of(lead->core().config().self);
}

caf::actor_system& cluster::system(std::size_t node) {
  return impl_->live(node).system();
}

void cluster::subscribe(std::size_t node, const caf::actor& who) {
  impl_->live(node).subscribe(who);
}

void cluster::observe(std::size_t node, const caf::actor& who) {
  impl_->live(node).plane().views().add_observer(who);
}

cluster_view cluster::view(std::size_t node) const {
  return impl_->live(node).plane().views().current();
}

std::size_t cluster::add_node(node_traits traits) {
  return impl_->add_node(std::move(traits));
}

void cluster::crash(std::size_t node) {
  impl_->end(node, false, "it crashed");
}

void cluster::start(std::size_t node) {
  impl_->start(node);
}

void cluster::set_release(std::size_t node, std::uint32_t release) {
  impl_->at(node).traits.release = release;
}

void cluster::stop(std::size_t node, node::stop_kind how) {
  impl_->stop(node, how);
}

void cluster::request_stop(std::size_t node, node::stop_kind how) {
  impl_->request_stop(node, how);
}

void cluster::restart(std::size_t node, std::chrono::nanoseconds downtime) {
  impl_->stop(node, node::stop_kind::restart);
  impl_->run_for(downtime);
  impl_->start(node);
}

void cluster::pause(std::size_t node) {
  impl_->live(node).pause();
}

void cluster::resume(std::size_t node) {
  impl_->live(node).resume();
}

void cluster::drain(std::size_t node) {
  impl_->intend(node, proto::INTENT_DRAIN, "a drain of ");
}

void cluster::undrain(std::size_t node) {
  impl_->intend(node, proto::INTENT_UNSPECIFIED, "ending the drain of ");
}

void cluster::forget(std::size_t node) {
  auto& m = impl_->at(node);
  proto::CommandRequest what;
  what.mutable_forget()->set_node(m.name);
  impl_->command(std::move(what), "forgetting " + m.name);
  m.left = true;
}

void cluster::slow_disk(std::size_t node, std::chrono::nanoseconds more) {
  impl_->at(node).disk.slow_down(more);
}

void cluster::fill_disk(std::size_t node, bool full) {
  impl_->at(node).disk.fill(full);
}

void cluster::damage_disk(std::size_t node) {
  auto& m = impl_->at(node);
  if (!m.running)
    throw std::logic_error{m.name + " is not running"};
  m.disk.lose_files();
}

bool cluster::is_damaged(std::size_t node) const {
  return impl_->at(node).disk.damage().remains;
}

void cluster::copy_disk(std::size_t node) {
  impl_->at(node).disk.copy();
}

void cluster::restore_disk(std::size_t node) {
  auto& m = impl_->at(node);
  if (m.running)
    throw std::logic_error{m.name + " is running: crash or stop it first"};
  if (!m.disk.restore())
    throw std::logic_error{m.name + " has no backup: copy_disk() makes one"};
}

void cluster::cut(std::size_t a, std::size_t b) {
  impl_->net_.cut(impl_->at(a).id, impl_->at(b).id);
}

void cluster::isolate(std::size_t node) {
  for (std::size_t other = 0; other < size(); ++other)
    cut(node, other);
}

void cluster::heal(std::size_t a, std::size_t b) {
  impl_->net_.heal(impl_->at(a).id, impl_->at(b).id);
}

void cluster::heal() {
  for (auto [a, b] : std::set{impl_->net_.cuts()})
    impl_->net_.heal(a, b);
}

const std::vector<event>& cluster::events() const {
  return impl_->events_;
}

const std::vector<event>& cluster::local_events(std::size_t node) const {
  return impl_->at(node).local_events;
}

const std::vector<lost_message>& cluster::dead_letters() const {
  return impl_->letters_;
}

message_books cluster::books(std::size_t node) const {
  return impl_->books(impl_->live(node));
}

std::string cluster::picture() const {
  return impl_->picture();
}

std::uint64_t cluster::trace() const {
  return impl_->trace_ ^ impl_->net_.trace();
}

void for_each_seed(std::uint64_t first, std::uint64_t count,
                   const std::function<void(std::uint64_t)>& test) {
  for (auto seed = first; seed < first + count; ++seed) {
    auto text = "seed " + std::to_string(seed) + ": ";
    try {
      test(seed);
    } catch (const refused& why) {
      throw refused{why.code(), text + why.what()};
    } catch (const timed_out& why) {
      throw timed_out{text + why.what()};
    } catch (const std::exception& why) {
      throw std::runtime_error{text + why.what()};
    }
  }
}

} // namespace troupe::testing
