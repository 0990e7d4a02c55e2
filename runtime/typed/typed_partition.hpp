#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <troupe/actors/partition/protobuf_partition.hpp>
#include <troupe/runtime/call/ask_access.hpp>
#include <troupe/runtime/call/presence.hpp>
#include <troupe/runtime/call/task.hpp>
#include <troupe/runtime/call/timer_span.hpp>
#include <troupe/runtime/typed/subscriber_access.hpp>
#include <troupe/runtime/typed/typed_publisher.hpp>
#include <troupe/runtime/typed/typed_timers.hpp>

namespace troupe {

namespace detail {

calls::call_port& ask_port_of(partition& self);
subscription_port& subscription_port_of(partition& self);
Address address_in(const partition& self, const any_actor& actor);
caf::actor resolve_in(const partition& self, const Address& address);
void check_may_persist(const partition& self);

template <class Actor, class M>
concept has_keyed_handler = requires(Actor& self, const std::string& key,
                                     const M& message) {
  self.on(key, message);
};

template <class Actor, class M>
concept has_keyless_handler = requires(Actor& self, const M& message) {
  self.on(message);
};

template <class Actor, class M>
inline constexpr bool has_handler =
    calls::singleton<typename Actor::declaration>
        ? has_keyless_handler<Actor, M>
        : has_keyed_handler<Actor, M>;

template <class Actor, class M>
decltype(auto) call_handler(Actor& self, const std::string& key,
                            const M& message) {
  if constexpr (calls::singleton<typename Actor::declaration>)
    return self.on(message);
  else
    return self.on(key, message);
}

template <class Actor, class M>
using result_of_handler = std::remove_cvref_t<decltype(call_handler(
    std::declval<Actor&>(), {}, std::declval<const M&>()))>;

template <class Actor, class M>
constexpr bool has_timer_handler() {
  if constexpr (!calls::protobuf_message<M> || !has_handler<Actor, M>) {
    return false;
  } else {
    using result = result_of_handler<Actor, M>;
    return calls::declares<
               typename Actor::declaration,
               M> || std::is_void_v<result> || std::is_same_v<result, reply<void>> || std::is_same_v<result, task<void>>;
  }
}

template <class State>
struct partition_with : std::type_identity<stateful_partition<State>> {};
template <>
struct partition_with<void> : std::type_identity<partition> {};

} // namespace detail

/// The base of the partition actors of a typed region. `R` is the region's
/// declaration. With a `State`, the class is a `stateful_partition`. For a
/// state that survives crashes, derive from `durable_partition`.
///
/// For each `Reply(Message)` in `R::api`, the class needs a public
///
///     Result on(const std::string& key, const Message&);
///
/// A singleton's handlers take no key. `Result` is `Reply`, `reply<Reply>`,
/// `task<Reply>`, `caf::result<Reply>` or `caf::typed_response_promise<Reply>`.
/// While a task awaits, the messages of other keys run. Those of its own key
/// wait, unless it awaits them itself. A rejection undoes nothing.
///
/// For each `Welcome(Request)` in `R::subscriptions` it needs such a handler
/// too, which returns `Welcome`, `reply<Welcome>` or `task<Welcome>`. It may
/// have handlers for `joined<Request>` and `left<Request>`.
///
/// Register hooks in the constructor, or in an override of `make_behavior`. The
/// behavior that it returns handles further messages, and may be empty.
///
/// `ask`, `ask_all`, `tell` and `call` leave after the commit of earlier
/// events, and their replies run in this actor.
template <class R, class State = void>
class typed_partition
    : public detail::partition_with<State>::type,
      public calls::ask_access<typed_partition<R, State>>,
      public detail::subscriber_access<typed_partition<R, State>> {
  using base = typename detail::partition_with<State>::type;

public:
  using declaration = R;
  /// The messages whose handlers neither wait for their key's turn nor hold it,
  /// such as long polls.
  using interleaves = messages<>;

  typed_partition(caf::actor_config& cfg, partition_context context)
      : base(cfg, std::move(context)) {}

  /// Prepares a call to an entity type that this node hosts or proxies. Needs
  /// <troupe/entity.hpp>.
  template <class E, class M>
  auto call(std::string_view key, const M& message) {
    using api = entities::typed_api<E>;
    auto [port, actor] = asks();
    return pending_call<typename api::template reply_to<M>>{
        port, api::actor_call(actor, key, message)};
  }

  using calls::ask_access<typed_partition>::tell;
  template <calls::entity_class E, class M>
  errc tell(std::string_view key, const M& message) {
    auto [port, actor] = asks();
    return port.start(entities::typed_api<E>::actor_call(actor, key, message));
  }

  // -- timers; a singleton passes no key --------------------------------------
  //
  // A timer moves with the partition. In a durable region it commits with the
  // handler that sets it, and survives crashes.

  /// The cluster time.
  detail::timer_time now() const { return detail::cluster_now(*this); }
  /// Runs `on(key, message)` once, at or after that time, in the key's turn.
  /// Replaces the key's timer of the same name. The key must be this
  /// partition's, or empty. The type need not be in `api`; then its handler
  /// returns `void`, `reply<void>` or `task<void>`.
  template <class Self, class Duration, class M>
  void set_timer(this Self& self, std::string_view key, std::string_view name,
                 std::chrono::sys_time<Duration> at, const M& message) {
    calls::timer_span since_epoch{at.time_since_epoch()};
    add_timer(self, key, name, detail::timer_time{since_epoch.value}, {},
              message);
  }
  template <class Self, class M>
  void set_timer(this Self& self, std::string_view key, std::string_view name,
                 calls::timer_span delay, const M& message) {
    add_timer(self, key, name, detail::cluster_now(self) + delay.value, {},
              message);
  }
  /// Fires after each period. Periods missed in an outage fire once together.
  /// Set again in `on_start` with the same period, it keeps its phase.
  template <class Self, class M>
  void set_repeating_timer(this Self& self, std::string_view key,
                           std::string_view name, calls::timer_span period,
                           const M& message) {
    add_timer(self, key, name, detail::cluster_now(self) + period.value,
              period.as_period(), message);
  }
  void cancel_timer(std::string_view key, std::string_view name) {
    detail::set_timer(*this, key, name, {}, {}, nullptr);
  }

  template <class Self, class When, class M>
  requires calls::singleton<R>
  void set_timer(this Self& self, std::string_view name, When when,
                 const M& message) {
    self.set_timer({}, name, when, message);
  }
  template <class Self, class M>
  requires calls::singleton<R>
  void set_repeating_timer(this Self& self, std::string_view name,
                           calls::timer_span period, const M& message) {
    self.set_repeating_timer({}, name, period, message);
  }
  void cancel_timer(std::string_view name) requires calls::singleton<R> {
    cancel_timer({}, name);
  }

  // -- publishing; a singleton passes no key ----------------------------------

  /// Sends the message to the key's subscribers, after the commit of all events
  /// up to the end of this handler. If it has more than 1 MiB, that is logged,
  /// and they get a gap instead.
  template <class M>
  void publish(std::string_view key, const M& message) {
    calls::check_publishes<R, M>();
    detail::publish(*this, key, message, nullptr);
  }
  template <class M>
  requires calls::singleton<R>
  void publish(const M& message) { publish({}, message); }
  /// The same for one subscriber, in order with the other publications.
  template <class M>
  void publish_to(std::string_view key, const Address& to, const M& message) {
    calls::check_publishes<R, M>();
    detail::publish(*this, key, message, &to);
  }
  template <class M>
  requires calls::singleton<R>
  void publish_to(const Address& to, const M& message) {
    publish_to({}, to, message);
  }

  /// Those who have subscribed to the key with a request of the type `M`.
  template <class M>
  std::vector<subscriber<M>> subscribers(std::string_view key = {}) const {
    calls::check_subscription<R, M>();
    std::vector<subscriber<M>> all;
    detail::each_subscriber(
        *this, key, calls::name_of<M>(), [&](auto& address, auto request) {
          all.push_back(calls::make_notice<subscriber, M>(address, request));
        });
    return all;
  }
  /// Of all types, without listing them.
  std::size_t subscriber_count(std::string_view key = {}) const {
    return detail::subscriber_count(*this, key);
  }
  /// The keys of this partition that have subscribers, sorted.
  std::vector<std::string> subscribed_keys() const {
    return detail::subscribed_keys(*this);
  }

  /// As in `node`.
  Address address_of(const any_actor& actor) const {
    return detail::address_in(*this, actor);
  }
  caf::actor resolve(const Address& address) const {
    return detail::resolve_in(*this, address);
  }

private:
  friend calls::ask_access<typed_partition>;
  friend detail::subscriber_access<typed_partition>;

  template <class Self, class M>
  static void add_timer(Self& self, std::string_view key, std::string_view name,
                        detail::timer_time due,
                        std::chrono::milliseconds period, const M& message) {
    static_assert(!std::is_const_v<Self>, "a const handler cannot set a timer");
    static_assert(detail::has_timer_handler<Self, M>(),
                  "a timer's message needs a public on(const std::string& key, "
                  "const Message&), without the key in a singleton, that is in "
                  "`api` or returns void, reply<void> or task<void>");
    (void)&detail::marks_timers<Self>;
    detail::set_timer(self, key, name, due, period, &message);
  }

  subscription_port& subscriptions() {
    return detail::subscription_port_of(*this);
  }

  calls::ask_origin asks() {
    return {detail::ask_port_of(*this),
            static_cast<caf::scheduled_actor*>(this)};
  }
};

} // namespace troupe
