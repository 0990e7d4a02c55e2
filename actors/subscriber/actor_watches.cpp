#include <troupe/actors/subscriber/actor_watches.hpp>

#include <utility>

#include <troupe/actors/router/outlet.hpp>
#include <troupe/actors/subscriber/batch_maker.hpp>
#include <troupe/actors/subscriber/delivery_element.hpp>

namespace troupe::topics {

void actor_watches::add(std::uint64_t actor, subscription_request request) {
  name which{actor, request.region, request.key};
  auto handle =
      plane_.find(request.region)
          ->gateway.load()
          ->watch(request.key, [this, post = post_, which, id = ++last_id_](
                                   entities::watched_state_ptr state) {
            (*post)([=, this] { deliver(which, id, *state); });
          });
  watches_.insert_or_assign(
      std::move(which), watch{last_id_, std::move(request), std::move(handle)});
}

auto actor_watches::find(const name& which, std::uint64_t id) -> watch* {
  auto found = watches_.find(which);
  return found != watches_.end() && found->second.id == id ? &found->second
                                                           : nullptr;
}

void actor_watches::deliver(const name& which, std::uint64_t id,
                            const entities::watched_state& state) {
  auto* to = find(which, id);
  if (!to)
    return;
  auto& request = to->request;
  if (state.code != errc::none) {
    request.refuse(state.code, state.bytes);
    watches_.erase(which);
    return;
  }
  auto message = decode_for_actor(plane_, *plane_.find(request.region),
                                  request.key, request.type, state.bytes);
  if (message.empty())
    return to->handle->resume();
  auto done = [this, post = post_, which, id] {
    (*post)([=, this] {
      if (auto* handled = find(which, id))
        handled->handle->resume();
    });
  };
  request.actor->enqueue(caf::mailbox_element_ptr{new last_delivery_element{
                             std::move(message), std::move(done)}},
                         nullptr);
}

void actor_watches::remove(std::uint64_t actor,
                           const subscription_request& request) {
  watches_.erase({actor, request.region, request.key});
}

void actor_watches::remove_actor(std::uint64_t actor) {
  watches_.erase(watches_.lower_bound({actor, {}, {}}),
                 watches_.lower_bound({actor + 1, {}, {}}));
}

void actor_watches::end_all(const failure& why) {
  for (auto& [which, one] : std::exchange(watches_, {}))
    one.request.refuse(why.code, why.detail);
}

} // namespace troupe::topics
