// The public class, which hides the parts.
#include <troupe/runtime/node.hpp>

#include <tuple>

#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>

namespace troupe {

node::node(node_options options)
    : impl_(std::make_unique<impl>(nullptr, std::move(options))) {
}

node::node(caf::actor_system& system, node_options options)
    : impl_(std::make_unique<impl>(&system, std::move(options))) {
}

node::~node() {
  // After a fork, it would wait for threads that are not there.
  if (impl_->is_forked() || !impl_->finish() || !impl_->dismantle())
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

bool node::finish() {
  return impl_->is_forked() || impl_->finish();
}

failure node::left_behind() const {
  return impl_->shutdown_.left_behind();
}

void node::request_stop(stop_kind how) noexcept {
  impl_->node_.request_stop(how);
}

node::reloaded node::reload() {
  return impl_->reloader_.reload();
}

void node::request_reload() noexcept {
  impl_->node_.reload_asked = true;
  impl_->node_.stop_signal.release();
}

node::end node::wait() {
  return impl_->wait();
}

caf::actor_system& node::system() {
  return *impl_->node_.system;
}

std::string node::address() const {
  return impl_->node_.address;
}

std::string node::http_address() const {
  return impl_->node_.http ? impl_->node_.http->server().address()
                           : std::string{};
}

std::string node::http_url() const {
  return impl_->node_.http ? impl_->node_.http->server().url() : std::string{};
}

std::string node::name() const {
  return impl_->node_.identity.name;
}

std::uint32_t node::cluster_release() const {
  return impl_->node_.actors->plane().cluster_release();
}

cluster_view node::view() const {
  return impl_->node_.actors->plane().views().current();
}

void node::observe(const caf::actor& who) {
  impl_->node_.actors->plane().views().add_observer(who);
}

void node::observe(std::function<void(const cluster_view&, const event&)> f) {
  impl_->observe(std::move(f));
}

calls::ask_origin node::asks() {
  return {impl_->node_.actors->asks()};
}

subscription_port& node::subscriptions() {
  return impl_->node_.actors->subscriptions();
}

Address node::address_of(const any_actor& actor) {
  return impl_->node_.actors->plane().addresses().address_of(actor.pointer);
}

caf::actor node::resolve(const Address& address) {
  return caf::actor_cast<caf::actor>(
      impl_->node_.actors->plane().addresses().resolve(address));
}

void node::subscribe(const caf::actor& who) {
  // A router would make a dead letter of each event, which is an event.
  if (!who || dynamic_cast<router*>(caf::actor_cast<caf::abstract_actor*>(who)))
    return logger().error("subscribe takes an actor, not a router: subscribe "
                          "an actor that forwards the events");
  impl_->node_.events.subscribers.add(who);
}

bool node::hosts(const std::string& region) const {
  return impl_->hosts(region);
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
    impl_->node_.strategies[name] = *strategy;
}

void outlet_tally::announce(node& by, const std::string& kind,
                            const void* client, const caf::actor& outlet) {
  caf::actor_cast<troupe::outlet*>(outlet)->stable_name =
      by.impl_->node_.actors->plane().outlets().add(kind, client, outlet);
}

std::shared_ptr<outlet_tally> outlet_tally::of(node& by,
                                               const std::string& subject) {
  return by.impl_->node_.health.outlet(subject);
}

} // namespace troupe
