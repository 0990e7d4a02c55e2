#include <troupe/actors/router/router.hpp>

#include <algorithm>
#include <thread>
#include <vector>

#include <caf/detail/scope_guard.hpp>
#include <caf/system_messages.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/message/exactly.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/router/actor_request.hpp>
#include <troupe/actors/router/outlet.hpp>

namespace troupe {

caf::actor make_router(data_plane& plane, region_plane& region) {
  return caf::actor_cast<caf::actor>(
      make_plain_actor<router>(plane.system(), plane, region));
}

router::router(caf::actor_config& cfg, data_plane& plane, region_plane& region)
    : monitorable_actor(cfg),
      plane_(plane),
      region_(region),
      lifetime_(plane.lifetime()) {
}

// The plane calls it when it ends.
bool router::cleanup(caf::error&& reason, caf::execution_unit* host) {
  if (rundown::use node{*lifetime_})
    last_layout_ = region_.layout();
  return monitorable_actor::cleanup(std::move(reason), host);
}

// Its key, if that is a text of its own: what nearly all messages begin with.
static const std::string* key_in_front(const caf::mailbox_element& x) {
  if (exactly<wire_element>(x))
    return nullptr; // its text ends with it
  auto& content = x.content();
  if (content.size() < 2
      || content.type(0).first != caf::type_nr<std::string>::value)
    return nullptr;
  return static_cast<const std::string*>(content.get(0));
}

void router::enqueue(caf::mailbox_element_ptr what, caf::execution_unit* ctx) {
  rundown::use node{*lifetime_};
  if (!node) [[unlikely]]
    return refuse_after_end(*what);
  if (auto* gateway = region_.gateway.load(std::memory_order_acquire);
      gateway && what->content().size() > 1)
    return gateway->enqueue(std::move(what), ctx);
  if (auto* key = key_in_front(*what)) {
    plane_.sender().accept(region_, *key, std::move(what), ctx);
    return;
  }
  auto& content = what->content();
  bool addressed = content.size() > 1
                   && (content.match_element<std::string>(0)
                       || content.match_element<to_partition>(0));
  if (content.match_elements<caf::exit_msg>()) // it ends with its node alone
    return unlink_from(content.get_as<caf::exit_msg>(0).source);
  if (!addressed && handle_system_message(*what, ctx, false))
    return;
  plane_.sender().accept(region_, std::move(what), ctx);
}

namespace {

caf::mailbox_element_ptr from_nobody(caf::message what) {
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                   std::move(what));
}

// There is no other thread to run it on. A callback that asks again after each
// error must neither overflow the stack nor run forever.
void complete_without_node(calls::completion done) {
  constexpr int rounds_max = 100;
  thread_local std::vector<calls::completion>* nested = nullptr;
  if (nested)
    return nested->push_back(std::move(done));
  std::vector<calls::completion> due;
  due.push_back(std::move(done));
  nested = &due;
  auto reset = caf::detail::make_scope_guard([] { nested = nullptr; });
  for (int round = 0; round < rounds_max && !due.empty(); ++round)
    for (auto& next : std::exchange(due, {}))
      next({errc::stopping, {}, "this node has stopped"});
}

} // namespace

errc router::start(calls::call&& request) {
  if (rundown::use node{*lifetime_})
    return plane_.asks().start(std::move(request));
  failure why{errc::stopping, "this node has stopped", {}};
  if (request.done && request.actor)
    refuse_in_actor(std::move(request), why);
  else if (request.done)
    complete_without_node(std::move(request.done));
  return why.code;
}

// The node ends all asks before it closes `lifetime_`.
void router::start_and_wait(calls::call&& request) {
  if (rundown::use node{*lifetime_}; node && !plane_.is_stopped())
    return plane_.asks().start_and_wait(std::move(request));
  request.done({errc::stopping, {}, "this node has stopped"});
}

void router::submit(subscription_request&& request) {
  if (rundown::use node{*lifetime_})
    return plane_.subscriptions().submit(std::move(request));
  if (request.actor)
    request.refuse(errc::stopping, "this node has stopped");
}

Address router::address_of(const caf::strong_actor_ptr& actor) const {
  if (rundown::use node{*lifetime_})
    return plane_.addresses().address_of(actor);
  throw std::logic_error{"this node has stopped"};
}

caf::actor router::resolve(const Address& address) const {
  if (rundown::use node{*lifetime_})
    return caf::actor_cast<caf::actor>(plane_.addresses().resolve(address));
  throw std::logic_error{"this node has stopped"};
}

partition_id router::partition_of(std::string_view key) const {
  rundown::use node{*lifetime_};
  return (node ? region_.layout() : last_layout_).partition_for(key);
}

std::optional<std::string> router::owner(partition_id partition) const {
  rundown::use node{*lifetime_};
  if (!node || plane_.is_stopped())
    return std::nullopt;
  return plane_.views().current().owner(region_.name, partition);
}

std::optional<partition_id> router::only() const {
  rundown::use node{*lifetime_};
  auto out = node ? region_.only.load(std::memory_order_relaxed)
                  : region_plane::any_partition;
  return out == region_plane::any_partition ? std::nullopt : std::optional{out};
}

errc router::set_keys(key_weights all) {
  rundown::use node{*lifetime_};
  if (!node)
    return errc::stopping;
  if (all.size() > key_list::keys_max)
    return errc::overloaded;
  region_.keys.set(plane_.now(), std::move(all));
  return errc::none;
}

void router::keep_keys_of(std::shared_ptr<void> source) {
  if (rundown::use node{*lifetime_})
    region_.keys.keep(std::move(source));
}

void router::keys_problem(std::string why) {
  if (rundown::use node{*lifetime_})
    region_.keys.set_problem(std::move(why));
}

errc router::send(stream_place from, caf::mailbox_element_ptr what) {
  if (rundown::use node{*lifetime_})
    return plane_.sender().accept(region_, std::move(from), std::move(what));
  refuse_after_end(*what);
  return errc::stopping;
}

errc router::send(caf::message what) {
  return try_send(std::move(what), false);
}

errc router::try_send(caf::message what, bool sender_retries) {
  rundown::use node{*lifetime_};
  if (!node) [[unlikely]]
    return errc::stopping;
  if (auto* gateway = region_.gateway.load(std::memory_order_acquire))
    return gateway->send(what, sender_retries);
  return plane_.sender().accept(region_, from_nobody(std::move(what)), nullptr,
                                sender_retries ? overload::is_kept
                                               : overload::is_told);
}

errc router::send_within(std::chrono::milliseconds limit,
                         const caf::message& what) {
  using namespace std::chrono_literals;
  constexpr std::chrono::milliseconds for_ever = std::chrono::years{100};
  auto until =
      std::chrono::steady_clock::now() + std::clamp(limit, 0ms, for_ever);
  for (std::chrono::nanoseconds pause = 1ms;;
       pause = std::min<std::chrono::nanoseconds>(2 * pause, 10ms)) {
    auto left = until - std::chrono::steady_clock::now();
    auto last = left <= 0ns;
    auto became = try_send(what, !last);
    if (last || became != errc::overloaded)
      return became;
    std::this_thread::sleep_for(
        std::min<std::chrono::nanoseconds>(pause, left));
  }
}

} // namespace troupe
