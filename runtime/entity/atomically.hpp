#pragma once

#include <tuple>
#include <vector>

#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/runtime/call/pending_call.hpp>
#include <troupe/runtime/entity/codec.hpp>

namespace troupe {

namespace entities {

/// The calls of one transaction, and the way back from its replies.
struct call_group {
  template <class T>
  struct single {
    using type = typename reply<T>::value_type;
    type read(const outcome*& next) const {
      return decode_reply<T>(*next++).value();
    }
  };
  template <class T>
  struct several {
    using type = std::vector<typename single<T>::type>;
    type read(const outcome*& next) const {
      type values;
      while (values.size() < count)
        values.push_back(single<T>{}.read(next));
      return values;
    }
    std::size_t count;
  };

  template <class T>
  single<T> add(pending_call<T> one) {
    port = one.port_;
    if (one.undo_)
      undos.emplace(calls.size(), std::move(*one.undo_));
    calls.push_back(std::move(one.request_));
    return {};
  }
  template <class T>
  several<T> add(std::vector<pending_call<T>> all) {
    for (auto& one : all)
      add(std::move(one));
    return {all.size()};
  }

  template <class T>
  single<T> add(pending_ask<T>) {
    static_assert(sizeof(T*) == 0, "a transaction cannot ask a partition "
                                   "actor, which cannot undo its changes");
    return {};
  }

  template <class... Parts>
  static reply<std::tuple<typename Parts::type...>>
  decode(const outcome& result, std::size_t count,
         const std::tuple<Parts...>& parts) try {
    if (result.code != errc::none)
      return error_in(result);
    std::vector<outcome> replies(
        count, {errc::outcome_unknown,
                {},
                "a repetition of the procedure has made other calls"});
    auto rest = result.bytes;
    for (step_reply one; one.read(rest) && one.position < count;)
      replies[one.position] = {errc::none, one.type, one.payload};
    const auto* next = replies.data();
    return std::apply(
        [&](auto&... part) {
          return std::tuple<typename Parts::type...>{part.read(next)...};
        },
        parts);
  } catch (const call_error& error) {
    return error;
  }

  call_port* port = nullptr;
  std::vector<call> calls;
  undo_list undos;
};

} // namespace entities

/// In a procedure, `co_await atomically(calls...)` makes all calls take effect,
/// or none. Each argument is a call to a handler, an `erase`, or a vector of
/// them. The result is a `reply` with a tuple of their values, or a rejection.
///
///     auto both = co_await troupe::atomically(cx.call<account>(from, take),
///                                             cx.call<account>(to, give));
///     co_return std::get<0>(*both); // passes a rejection on
///
/// A call with an `undo` is visible before the transaction has ended.
template <class... Calls>
auto atomically(Calls... calls) {
  using entities::call_group;
  call_group group;
  std::tuple parts{group.add(std::move(calls))...};
  using result_type = decltype(call_group::decode({}, 0, parts));
  auto count = group.calls.size();
  auto request = count > 0 ? entities::atomic_call(group.calls, group.undos,
                                                   group.port->avoids_undo())
                           : entities::call{};
  return calls::await_calls<result_type>(
      1, [=, port = group.port, request = std::move(request)](
             result_type& slot, auto arrive) mutable {
        if (count == 0)
          return arrive();
        request.done = [=, &slot](const entities::outcome& result) {
          slot = call_group::decode(result, count, parts);
          arrive();
        };
        port->start(std::move(request));
      });
}

} // namespace troupe
