// The calls and asks of a test, and of its handles.
#include <stdexcept>

#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

namespace {

/// Calls through the current process of one machine.
class machine_port final : public calls::call_port, public subscription_port {
public:
  machine_port(cluster::impl& all, std::size_t node) : all_(all), node_(node) {}

  errc start(calls::call&& request) override {
    auto& node = all_.live(node_).actors();
    if (request.to != calls::receiver::entity)
      return node.asks().start(std::move(request));
    using entities::entity_runtime;
    return entity_runtime::of(node, entity_runtime::threads::simulated)
        .start(std::move(request));
  }

  void start_and_wait(calls::call&& request) override {
    if (all_.running_)
      throw std::logic_error{"get() would block a thread that runs actors and "
                             "callbacks: use then() or co_await"};
    // The completion must not run after a timeout of the test.
    auto done = std::make_shared<calls::completion>(std::move(request.done));
    request.done = [weak = std::weak_ptr{done}](auto& result) {
      if (auto waiting = weak.lock())
        std::exchange(*waiting, nullptr)(result);
    };
    start(std::move(request));
    all_.run_until([&] { return !*done; }, 2 * calls::timeout_max,
                   "the call did not finish");
  }

  void submit(subscription_request&& request) override {
    all_.live(node_).actors().subscriptions().submit(std::move(request));
  }

private:
  cluster::impl& all_;
  std::size_t node_;
};

} // namespace

calls::call_port& cluster::impl::port_of(std::size_t node) {
  auto& port = at(node).port;
  if (!port)
    port = std::make_unique<machine_port>(*this, node);
  return *port;
}

node_caller cluster::via(std::size_t node) {
  return node_caller{impl_->port_of(node)};
}

Address cluster::address_of(std::size_t node, const any_actor& actor) {
  return impl_->live(node).actors().plane().addresses().address_of(
      actor.pointer);
}

caf::actor cluster::resolve(std::size_t node, const Address& address) {
  return caf::actor_cast<caf::actor>(
      impl_->live(node).actors().plane().addresses().resolve(address));
}

entities::call_port& cluster::entity_port() {
  if (auto* gate = impl_->gate())
    return impl_->port_of(impl_->index_of(gate->core().config().self));
  for (std::size_t node = 0; node < size(); ++node)
    if (running(node) && !impl_->live(node).paused())
      return impl_->port_of(node);
  throw std::logic_error{"no node is running"};
}

} // namespace troupe::testing
