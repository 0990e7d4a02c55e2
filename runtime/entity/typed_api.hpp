#pragma once

#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/runtime/call/presence.hpp>
#include <troupe/runtime/entity/entity_base.hpp>
#include <troupe/runtime/entity/mirrors.hpp>

namespace troupe::entities {

/// Translates between the entity class `E` and the untyped runtime.
template <class E>
struct typed_api {
  static_assert(calls::entity_class<E>,
                "this is no entity class: a typed region takes ask, not call");
  using state_type = typename E::state_type;
  using saved_type = typename state_traits<state_type>::saved;
  using base = entity<E, state_type>;

  static const entity_type& type() {
    static_assert(std::is_base_of_v<base, E>,
                  "an entity E must derive from troupe::entity<E, State>");
    static_assert(sizeof(E) == sizeof(base),
                  "an entity must have no data members, because they would not "
                  "be stored: move them into its state");
    static const auto described = describe(
        typename E::api{}, typename E::internal{}, typename E::effects{});
    return described;
  }

  // -- callers ----------------------------------------------------------------

  template <class M>
  static auto call_any(call_port& port, std::string_view key,
                       const M& message) {
    return pending_call<typename result_of<E, M>::value>{
        port, make_call(key, message)};
  }

  template <class M>
  static auto call_public(call_port& port, std::string_view key,
                          const M& message) {
    check_public<E, M>();
    return call_any(port, key, message);
  }

  /// The call of a partition actor.
  template <class M>
  static call actor_call(void* actor, std::string_view key, const M& message) {
    check_public<E, M>();
    auto request = make_call(key, message);
    request.actor = actor;
    return request;
  }
  template <class M>
  using reply_to = typename result_of<E, M>::value;

  template <class M>
  static auto call_reader(call_port& port, std::string_view key,
                          const M& message) {
    static_assert(only_reads<E, M> || !accepts<E, M>,
                  "a troupe::read_context can call only const handlers and "
                  "read-only procedures");
    return call_any(port, key, message);
  }

  template <class M>
  static errc tell(call_port& port, std::string_view key, const M& message) {
    check_public<E, M>();
    return port.start(make_call(key, message));
  }

  static pending_call<scan_page<scanned_state<E>>>
  scan(call_port& port, std::string_view prefix, std::string_view cursor) {
    return {port, scan_call(E::name, prefix, cursor, !has_objects<E>)};
  }

  static pending_call<scan_page<saved_type>>
  find(call_port& port, const find_request& query, std::string_view cursor) {
    check_plain<E>();
    auto request = find_call(E::name, query, cursor);
    request.procedure = start_typed_find;
    return {port, std::move(request)};
  }

  template <class M>
  static pending_call<migration_progress>
  migrate(call_port& port, std::string_view name, const M& message) {
    if constexpr (!has_objects<E> || !std::is_same_v<M, RenewSnapshot>) {
      check_accepts<E, M>();
      static_assert(has_handler<E, M>,
                    "a migration needs a handler, not a procedure");
    }
    return {port,
            migration_call(E::name, name, name_of<M>(),
                           canonical_bytes(name_of<M>(), encode(message)))};
  }

  template <class F>
  static effect mirror(F f) {
    check_plain<E>();
    return {{}, {}, nullptr, mirror_function<saved_type>(std::move(f))};
  }

  static pending_call<void> erase(call_port& port, std::string_view key) {
    return {port, {item_kind::control, E::name, std::string{key}, erase_type}};
  }

  template <class M>
  static auto await_effect(call_port& port, std::string_view key,
                           const M& request) {
    call made{item_kind::call, E::name, std::string{key}, name_of<M>()};
    encode_unchecked(request, made.payload);
    made.to = calls::receiver::effect;
    return pending_call<effect_result<E, M>>{port, std::move(made)};
  }

private:
  template <class M>
  static call make_call(std::string_view key, const M& message) {
    check_accepts<E, M>();
    call request{item_kind::call, E::name, std::string{key}, name_of<M>()};
    encode_unchecked(message, request.payload); // the port checks the limits
    if constexpr (!has_handler<E, M> && has_procedure<E, M>)
      request.procedure = start_procedure<M>;
    request.is_read_only = has_read_procedure<E, M>;
    return request;
  }

  // -- the table --------------------------------------------------------------

  template <class... Public, class... Internal, auto... Fs>
  static entity_type describe(messages<Public...>, messages<Internal...>,
                              functions<Fs...>) {
    entity_type out{
        E::name,
        name_of<saved_type>(),
        {method_for<Public>(false)..., method_for<Internal>(true)...},
        {typed_effect<Fs>::with(Fs)...},
        indexes_of<E>(),
        start_typed_find,
        checked_facts<E>()};
    if constexpr (has_objects<E>)
      out.make_object = typed_object<E>::make;
    if constexpr (requires { E::indexes::index_types(); })
      check_plain<E>();
    if constexpr (is_publisher<E>) {
      add_subscriptions(out, calls::subscriptions_of<E>{});
      out.publishes = calls::names_in(calls::publications_of<E>{});
    }
    return out;
  }

  template <class... Ms>
  static void add_subscriptions(entity_type& to, messages<Ms...>) {
    (add_subscription<Ms>(to), ...);
  }

  template <class M>
  static void add_subscription(entity_type& to) {
    using welcome = typename result_of<E, M>::value;
    static_assert(has_handler<E, M> && !std::is_void_v<welcome>,
                  "each subscription needs a handler that returns its welcome: "
                  "Welcome on(const Request&)");
    to.subscriptions.push_back({name_of<M>(), name_of<welcome>()});
    if (!accepts<E, M>)
      to.methods.push_back(method_for<M>(true));
    if constexpr (has_handler<E, joined<M>> || has_handler<E, left<M>>) {
      static const auto& name = *new std::string{presence_type(name_of<M>())};
      to.methods.push_back({name, {}, true, false, handle_presence<M>});
    }
  }

  template <class M>
  static method method_for(bool internal) {
    using result = result_of<E, M>;
    using value = typename result::value;
    static_assert(has_handler<E, M> != has_procedure<E, M>,
                  "each listed message type needs exactly one public handler: "
                  "on(const Message&), or static on(troupe::context, Message)");
    static_assert(result::is_task == has_procedure<E, M>,
                  "only a procedure can co_await: declare it as static "
                  "troupe::task<Reply> on(troupe::context, Message)");
    static_assert(std::is_void_v<value> || protobuf_message<value>,
                  "a handler must return void, a protobuf message or a "
                  "troupe::reply of either");
    method out{name_of<M>(), name_of<value>(), internal, only_reads<E, M>};
    out.can_reject = result::can_reject;
    if constexpr (has_procedure<E, M>)
      out.procedure = start_procedure<M>;
    else if constexpr (has_handler<E, M> && !result::is_task)
      out.handler = handle<M>;
    return out;
  }

  // -- handlers ---------------------------------------------------------------

  template <class M>
  static errc handle(turn& current, std::string_view request) {
    return run(current, parse_reusing<M, void>(request));
  }

  template <class M>
  static errc handle_presence(turn& current, std::string_view change) {
    Address address;
    std::string request;
    auto reason = decode_presence(change, address, request);
    if (!reason) {
      if constexpr (has_handler<E, joined<M>>)
        return run_notice(current,
                          calls::make_notice<joined, M>(address, request));
    } else if constexpr (has_handler<E, left<M>>) {
      auto notice = calls::make_notice<left, M>(address, request);
      notice.reason = *reason;
      return run_notice(current, notice);
    }
    return errc::none;
  }

  template <class Notice>
  static errc run_notice(turn& current, const Notice& notice) {
    static_assert(std::is_same_v<result_of<E, Notice>, result_traits<void>>,
                  "the handlers of joined<> and left<> must return void");
    return run(current, notice);
  }

  // A plain state is parsed for each handler, so a failure needs no rollback.
  template <class M>
  static errc run(turn& current, const M& message) try {
    using result = result_of<E, M>;
    constexpr bool has_value = !std::is_void_v<typename result::value>;
    E object;
    base& parts = object;
    parts.turn_ = &current;
    if constexpr (has_objects<E>)
      parts.follow_object();
    else
      parts.state_ = &parse_reusing<state_type, E>(current.state);
    std::conditional_t<has_handler<const E, M>, const E, E>& target = object;
    if constexpr (result::can_reject) {
      auto answer = target.on(message);
      if (!answer) {
        current.reply = answer.why();
        return errc::rejected;
      }
      if constexpr (has_value)
        encode(*answer, current.reply);
    } else if constexpr (has_value) {
      encode(target.on(message), current.reply);
    } else {
      target.on(message);
    }
    if constexpr (!has_objects<E>)
      if (current.edited)
        encode(*parts.state_, current.new_state);
    return errc::none;
  } catch (const call_error& error) {
    if (error.code() != errc::rejected)
      throw;
    current.reply = error.what();
    return errc::rejected;
  }

  // -- procedures -------------------------------------------------------------

  // A caller need not link the handlers.
  static std::shared_ptr<void> start_typed_find(procedure_port& port,
                                                std::string_view request) {
    static const entity_type outline{
        E::name, name_of<saved_type>(), {}, {}, indexes_of<E>()};
    return start_find(outline, port, request);
  }

  // Owns the arguments, so that a procedure may take them by reference.
  template <class M>
  static task<void> drive(procedure_port& port, std::string_view request) {
    using value = typename result_of<E, M>::value;
    std::string bytes;
    try {
      M message;
      decode(request, message);
      context cx{port};
      auto answer = co_await E::on(cx, std::as_const(message));
      [[maybe_unused]] auto& checked = answer.value();
      if constexpr (!std::is_void_v<value>)
        encode(checked, bytes);
    } catch (...) {
      fail_procedure(port);
      co_return;
    }
    port.finish({errc::none, name_of<value>(), bytes});
  }

  template <class M>
  static std::shared_ptr<void> start_procedure(procedure_port& port,
                                               std::string_view request) {
    auto frame = std::make_shared<task<void>>(drive<M>(port, request));
    frame->belongs_to(&port);
    frame->await_ready();
    return frame;
  }
};

} // namespace troupe::entities
