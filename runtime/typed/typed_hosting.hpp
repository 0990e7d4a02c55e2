#pragma once

#include <span>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <caf/message_handler.hpp>

#include <troupe/runtime/region.hpp>
#include <troupe/runtime/typed/durable_partition.hpp>
#include <troupe/runtime/typed/typed_handlers.hpp>

/// Checks a `typed_partition` against its declaration, and hosts it.
namespace troupe::detail {

template <class Result, class Reply>
concept handler_result = std::is_same_v<Result, Reply> || std::is_same_v<
    Result, reply<Reply>> || std::is_same_v<Result, task<Reply>> || std::
    is_same_v<Result, caf::result<Reply>> || std::is_same_v<
        Result, caf::delegated<Reply>> || std::
        is_same_v<Result, caf::typed_response_promise<Reply>> ||(
            std::is_void_v<Reply>&&
                std::is_same_v<Result, caf::response_promise>);

template <class Actor, class Signature>
constexpr bool check_handler() {
  using traits = calls::signature_traits<Signature>;
  constexpr bool travels = traits::is_valid;
  static_assert(travels,
                "each entry of `api` must be Reply(Message) or void(Message) "
                "with protobuf messages, so that it can cross the network");
  if constexpr (travels) {
    using message = typename traits::request;
    constexpr bool exists = has_handler<Actor, message>;
    static_assert(exists, "the actor needs a public on(const std::string& key, "
                          "const Message&), without the key in a singleton");
    if constexpr (exists) {
      using result = decltype(call_handler(std::declval<Actor&>(), {},
                                           std::declval<const message&>()));
      constexpr bool fits =
          handler_result<std::remove_cvref_t<result>, typename traits::reply>;
      static_assert(fits, "the handler must return the reply that its region "
                          "declares, or a reply<>, task<> or promise of it");
      return fits;
    }
  }
  return false;
}

template <class Actor, class Signature>
constexpr bool check_welcome() {
  using welcome = typename calls::signature_traits<Signature>::reply;
  using request = typename calls::signature_traits<Signature>::request;
  using result = std::remove_cvref_t<decltype(call_handler(
      std::declval<Actor&>(), {}, std::declval<const request&>()))>;
  constexpr bool is_returned = (std::is_same_v<result, welcome>)
                               || (std::is_same_v<result, reply<welcome>>)
                               || (std::is_same_v<result, task<welcome>>);
  constexpr bool fits = is_returned && !std::is_void_v<welcome>;
  static_assert(fits, "a subscription needs a welcome, and its handler must "
                      "return that, or a reply<> or task<> of it");
  return fits;
}

template <class Actor, class Notice>
void call_with_notice(Actor& self, const std::string& key,
                      const Notice& notice) {
  static_assert(std::is_void_v<decltype(call_handler(self, key, notice))>,
                "the handlers of joined<>, left<>, gap and unsubscribed must "
                "return void");
  call_handler(self, key, notice);
}

template <class M, class Actor>
void tell_presence(Actor& self, const proto::PresenceChange& change) {
  if (change.type() != calls::name_of<M>())
    return;
  if (change.kind() == proto::PresenceChange::JOINED) {
    if constexpr (has_handler<Actor, joined<M>>)
      call_with_notice(
          self, change.key(),
          calls::make_notice<joined, M>(change.address(), change.request()));
  } else if constexpr (has_handler<Actor, left<M>>) {
    auto notice =
        calls::make_notice<left, M>(change.address(), change.request());
    notice.reason = static_cast<leave_reason>(change.kind());
    call_with_notice(self, change.key(), notice);
  }
}

template <class Actor, class Signature, bool IsSubscription = false>
handler_traits traits_of_handler() {
  using traits = calls::signature_traits<Signature>;
  using message = typename traits::request;
  using result = std::remove_cvref_t<decltype(call_handler(
      std::declval<Actor&>(), {}, std::declval<const message&>()))>;
  handler_traits out{calls::name_of<message>(),
                     kind_of_result<typename traits::reply, result>,
                     calls::is_listed<message, typename Actor::interleaves>};
  using reply_type = typename traits::reply;
  if constexpr (!IsSubscription)
    out.run = run_parsed<reply_type, Actor, message>;
  if constexpr (!IsSubscription
                && calls::declares<typename Actor::declaration, message>) {
    out.api_type = &typeid(message);
    out.has_empty_reply = std::is_void_v<reply_type>;
    if constexpr (kind_of_result<reply_type,
                                 result> == handler_traits::result::value)
      out.run_encoded = run_encoded<reply_type, Actor, message>;
  }
  return out;
}

/// Finds the handlers that only timers and publications reach.
template <class Actor>
struct timer_finder {
  using entry = handler_traits (*)();

  template <class M>
  static constexpr bool
      takes = has_timer_handler<Actor, M>()
              && !calls::declares<typename Actor::declaration, M>;
  template <class M>
  static handler_traits describe() {
    return traits_of_handler<Actor, void(M)>();
  }

  static void add_all(std::vector<handler_traits>& to) {
    using probe = overload_probe<timer_finder>;
    if constexpr (calls::singleton<typename Actor::declaration>)
      (void) requires(Actor & x) {
        x.on({probe{}});
      };
    else
      (void) requires(Actor & x, const std::string& k) {
        x.on(k, {probe{}});
      };
    for (auto describe : overloads_of<timer_finder>())
      to.push_back(describe());
  }
};

template <class Actor, class... Ms>
constexpr bool are_handled(messages<Ms...>) {
  using R = typename Actor::declaration;
  return (
      (calls::declares<
           R,
           Ms> || !std::is_same_v<calls::welcome_of<R, Ms>, calls::invalid_reply> || has_timer_handler<Actor, Ms>())
      && ...);
}

/// The class that is spawned: the user's, with the declared handlers.
template <class Actor, class... Signatures>
class hosted_partition final : public Actor {
public:
  template <class... Ts>
  hosted_partition(caf::actor_config& cfg, partition_context context,
                   const Ts&... xs)
      : Actor(cfg, std::move(context), xs...) {
    // An operator may raise the count through a node that lacks the
    // declaration.
    if (calls::singleton<typename Actor::declaration> && this->number() != 0)
      throw std::logic_error{"a singleton has one partition: set its count "
                             "back with troupectl region --partitions 1"};
    if constexpr (requires { typename Actor::durable_state; })
      event_finder<Actor>::register_all(*this);
  }

  caf::behavior make_behavior() override {
    caf::message_handler others;
    if constexpr (!std::is_same_v<subscriptions, messages<>>)
      others = publisher_handlers(subscriptions{});
    if constexpr (has_handler<Actor, gap>)
      others = others.or_else(notice_handlers<gap>());
    if constexpr (has_handler<Actor, unsubscribed>)
      others = others.or_else(notice_handlers<unsubscribed>());
    return declared_behavior::make(*this, declared_handlers(),
                                   others.or_else(Actor::make_behavior()));
  }

private:
  using subscriptions = calls::subscriptions_of<typename Actor::declaration>;
  static_assert(
      are_handled<Actor>(typename Actor::interleaves{}),
      "`interleaves` must list message types that the region declares");

  std::span<const handler_traits> declared_handlers() const override {
    static const auto all = []<class... More>(messages<More...>) {
      std::vector<handler_traits> out{
          traits_of_handler<Actor, Signatures>()...,
          traits_of_handler<Actor, More, true>()...};
      timer_finder<Actor>::add_all(out);
      return out;
    }(subscriptions{});
    return all;
  }

  // For the actor's own subscriptions. Those to a singleton have no key.
  template <class Notice>
  caf::message_handler notice_handlers() {
    return {[this](const std::string& key, const Notice& notice) {
              call_with_notice<Actor>(*this, key, notice);
            },
            [this](const Notice& notice) {
              call_with_notice<Actor>(*this, {}, notice);
            }};
  }

  template <class... Welcomes, class... Requests>
  caf::message_handler publisher_handlers(messages<Welcomes(Requests)...>) {
    std::vector<std::string_view> observed;
    (note_presence<std::remove_cvref_t<Requests>>(observed), ...);
    start_publisher(*this, observed, [this](auto& change) {
      (tell_presence<std::remove_cvref_t<Requests>, Actor>(*this, change), ...);
    });
    return session_handler(*this).or_else(
        join_handler<Welcomes, std::remove_cvref_t<Requests>>()...);
  }

  template <class M>
  static void note_presence(std::vector<std::string_view>& observed) {
    if (has_handler<Actor, joined<M>> || has_handler<Actor, left<M>>)
      observed.push_back(calls::name_of<M>());
  }

  template <class Welcome, class M>
  auto join_handler() {
    return [this](const std::string& key, const M& request,
                  const proto::TopicJoin& join) {
      return run_join<Welcome, Actor>(*this, key, request, join);
    };
  }
};

/// The options with which a node hosts or proxies the region `R`.
template <class R>
region_options declared_options(region_options options) {
  if constexpr (calls::declaration<R>::is_valid)
    options.api = &calls::declaration<R>::api();
  if (calls::singleton<R>)
    options.partitions = 1;
  return options;
}

/// The same for a node that hosts it with this actor.
template <class Actor>
region_options hosted_options(region_options options) {
  options = options_for<Actor>(
      declared_options<typename Actor::declaration>(std::move(options)));
  options.actor.has_timers = has_timers<Actor>;
  return options;
}

template <class R>
using handled_messages = std::pair<typename R::api, calls::subscriptions_of<R>>;

// The checks are called from here, because each level lengthens their errors.
template <class Actor, class... Signatures, class... Subscriptions, class... Ts>
partition_factory make_typed_factory(
    std::pair<messages<Signatures...>, messages<Subscriptions...>>, Ts... xs) {
  static_assert(
      !std::is_final_v<Actor>,
      "troupe derives from a typed_partition, so it must not be final");
  if constexpr ((check_handler<Actor, Signatures>() && ...)
                && (check_handler<Actor, Subscriptions>() && ...))
    if constexpr ((check_welcome<Actor, Subscriptions>() && ...))
      return make_partition_class_factory<
          hosted_partition<Actor, Signatures...>>(std::move(xs)...);
  return {};
}

} // namespace troupe::detail
