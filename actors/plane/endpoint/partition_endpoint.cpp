#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>

#include <array>
#include <cstddef>
#include <typeinfo>

#include <troupe/cluster/in_place.hpp>

namespace troupe {

// A dynamic_cast takes a thousand instructions, so its results are cached.
partition_endpoint*
partition_endpoint::find(const caf::strong_actor_ptr& actor) {
  struct known_type {
    const std::type_info* type = nullptr;
    bool is_partition = false;
  };
  thread_local constinit std::array<known_type, 16> cache{};
  if (!actor)
    return nullptr;
  auto* object = actor->get();
  auto* type = &typeid(*object);
  auto& known =
      cache[reinterpret_cast<std::uintptr_t>(type) / 8 % cache.size()];
  if (known.type != type)
    known = {type, dynamic_cast<endpoint_actor*>(object) != nullptr};
  return known.is_partition ? &of(actor) : nullptr;
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof" // it has no virtual base
TROUPE_IN_PLACE void
partition_endpoint::prefetch(const caf::actor_control_block* actor) {
  const auto* object =
      reinterpret_cast<const char*>(actor) + CAF_CACHE_LINE_SIZE;
  troupe::prefetch(actor);
  troupe::prefetch(object);
  troupe::prefetch(object + offsetof(endpoint_actor, mailbox_));
  troupe::prefetch(object + offsetof(endpoint_actor, bhvr_stack_), 16);
  troupe::prefetch(object + offsetof(endpoint_actor, endpoint_storage_), 64);
}
#pragma GCC diagnostic pop

} // namespace troupe
