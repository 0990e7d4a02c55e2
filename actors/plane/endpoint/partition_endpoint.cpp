#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>

#include <array>
#include <typeinfo>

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

} // namespace troupe
