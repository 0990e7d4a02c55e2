#include <troupe/runtime/typed/typed_partition.hpp>

#include <stdexcept>

#include <troupe/actors/partition/partition_runtime.hpp>

namespace troupe::detail {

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

// Before the start, the stored events have not been applied yet.
void check_may_persist(const partition& self) {
  if (!partition_runtime::of(self).life.has_loaded())
    throw std::logic_error{"persist is possible from on_start on"};
}

} // namespace troupe::detail
