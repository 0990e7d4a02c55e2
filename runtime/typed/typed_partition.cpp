#include <troupe/runtime/typed/typed_partition.hpp>

#include <caf/local_actor.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/voucher.hpp>

namespace troupe::detail {

namespace {

/// CAF's promise needs a local actor, but only reads its scheduler context.
class promise_anchor final : public caf::local_actor {
public:
  using local_actor::local_actor;

  using abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr, caf::execution_unit*) override {}
  void launch(caf::execution_unit*, bool, bool) override {}
  void on_destroy() override {}
};

} // namespace

calls::call_port& ask_port_of(partition& self) {
  return partition_runtime::of(self).plane().asks();
}

subscription_port& subscription_port_of(partition& self) {
  return partition_runtime::of(self).plane().subscriptions();
}

Address address_in(const partition& self, const any_actor& actor) {
  return partition_runtime::of(self).plane().addresses().address_of(
      actor.pointer);
}

caf::actor resolve_in(const partition& self, const Address& address) {
  return caf::actor_cast<caf::actor>(
      partition_runtime::of(self).plane().addresses().resolve(address));
}

// Otherwise a promise in a member would keep the ended actor, its state and the
// caller alive forever. The response to a direct request needs the actor.
caf::strong_actor_ptr detach_promise(partition& self) {
  auto* owed = voucher::in(*self.current_mailbox_element());
  if (!owed || voucher::is_direct(*owed)
      || voucher::issuer(*owed) != self.ctrl())
    return self.ctrl();
  voucher::weaken(*owed);
  caf::actor_config config;
  return caf::make_actor<promise_anchor, caf::strong_actor_ptr>(
      caf::invalid_actor_id, self.node(), &self.home_system(), config);
}

} // namespace troupe::detail
