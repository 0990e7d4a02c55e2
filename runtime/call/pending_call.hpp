#pragma once

#include <atomic>
#include <chrono>
#include <concepts>
#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <troupe/runtime/call/reply_codec.hpp>

namespace troupe {

namespace entities {
struct call_group;
std::string encode(const google::protobuf::Message& message);
} // namespace entities

namespace calls {

/// Stands for the reply to a message that a static_assert has refused.
struct invalid_reply {};
inline void read_reply(const outcome&, invalid_reply&) {
}

/// Awaits `count` calls. `start(result, arrive)` starts them; each stores its
/// part of the result and then calls `arrive`.
template <class Result, class Start>
class [[nodiscard]] call_awaiter {
public:
  call_awaiter(std::size_t count, Start start) : start_(std::move(start)) {
    state_->open = count + 1;
  }
  call_awaiter(call_awaiter&&) noexcept = default;
  ~call_awaiter() {
    if (state_)
      state_->waiting = {}; // the coroutine may be destroyed while it waits
  }

  bool await_ready() const { return false; }
  bool await_suspend(std::coroutine_handle<> coroutine) {
    state_->waiting = coroutine;
    start_(state_->result, [state = state_] {
      if (--state->open == 0 && state->waiting)
        state->waiting.resume();
    });
    return --state_->open != 0;
  }
  [[nodiscard]] Result await_resume() { return std::move(state_->result); }

private:
  struct shared {
    Result result;
    std::atomic<std::size_t> open;
    std::coroutine_handle<> waiting;
  };

  Start start_;
  std::shared_ptr<shared> state_ = std::make_shared<shared>();
};

template <class Result, class Start>
auto await_calls(std::size_t count, Start start) {
  return call_awaiter<Result, Start>{count, std::move(start)};
}

template <class Call, class Result, class Arrive>
void start_into(Call& call, Result& slot, const Arrive& arrive) {
  if (running_handler && !call.is_made_by_actor())
    throw std::logic_error{
        "a handler would resume outside its actor: await only the actor's own "
        "ask() or call(), or ask(self, ...)"};
  call.mark_as_awaited();
  std::move(call).then([&slot, arrive](Result result) {
    slot = std::move(result);
    arrive();
  });
}

/// `Call` is a `pending_call`, or a `std::reference_wrapper` of one.
template <class Result, class Call>
auto await_one(Call call) {
  return await_calls<Result>(
      1, [call = std::move(call)](auto& result, auto arrive) mutable {
        start_into<std::remove_reference_t<std::unwrap_reference_t<Call>>>(
            call, result, arrive);
      });
}

} // namespace calls

/// A call that is not sent yet. `get`, `then` or `co_await` sends it.
template <class T, bool IsRetried = true>
class [[nodiscard("finish the call with get(), then() or co_await")]] //
pending_call {
public:
  pending_call(calls::call_port & port, calls::call && request)
      : port_(&port), request_(std::move(request)) {
  }
  /// The same without moving the request, which is large.
  pending_call(calls::call_port & port, std::invocable auto make_request)
      : port_(&port), request_(make_request()) {
  }

  /// For 24 hours, a call with the same entity, message type and key gets the
  /// first call's reply and has no effect.
  pending_call idempotency_key(std::string_view key)&& {
    static_assert(IsRetried, "an ask runs at most once, and takes no "
                             "idempotency key: see partition::once");
    request_.set_idempotency_key(key);
    return std::move(*this);
  }

  /// Makes the call part of a trace. The arguments are the values of the W3C
  /// headers with these names.
  pending_call trace(std::string_view traceparent,
                     std::string_view tracestate = {})&& {
    request_.trace = trace_context{traceparent, tracestate};
    return std::move(*this);
  }

  /// How long to wait, and to retry a call; it never starts later. 10 minutes
  /// at most. By default 30 s, or in a handler the time left for its request.
  pending_call timeout(std::chrono::milliseconds limit)&& {
    request_.timeout = limit;
    request_.has_own_timeout = true;
    return std::move(*this);
  }

  /// For a call in `atomically`: it takes effect at once, and does not hold its
  /// entity. If the transaction fails, the entity gets this one-way message.
  template <calls::protobuf_message M>
  pending_call undo(const M& message)&& {
    static_assert(IsRetried, "only a call to an entity can have an undo");
    undo_ = calls::undo_message{calls::name_of<M>(), entities::encode(message)};
    return std::move(*this);
  }

  /// Blocks until the reply arrives. Throws `std::logic_error` on a thread that
  /// runs actors or callbacks, where it could wait for itself.
  reply<T> get()&& {
    refuse_undo();
    reply<T> out;
    request_.done = [&out](const calls::outcome& result) {
      out = calls::decode_reply<T>(result);
    };
    port_->start_and_wait(std::move(request_));
    return out;
  }

  /// Calls `f(reply<T>)` once: in the actor that has asked, or else on a thread
  /// of the node or client. `f` must not block.
  template <class F>
  void then(F f)&& {
    constexpr bool fits = std::is_invocable_v<F&, reply<T>>;
    static_assert(
        fits || std::is_same_v<T, calls::invalid_reply>,
        "the callback must take a troupe::reply<T> of the declared reply type");
    if constexpr (fits) {
      refuse_undo();
      request_.done = [f = std::move(f)](const calls::outcome& result) mutable {
        calls::call_with_reply<T>(f, result);
      };
      port_->start(std::move(request_));
    }
  }

  bool is_made_by_actor() const {
    return request_.actor != nullptr;
  }
  void mark_as_awaited() {
    request_.is_awaited = true;
  }

  auto operator co_await()&& {
    return calls::await_one<reply<T>>(std::move(*this));
  }

private:
  friend struct entities::call_group;

  void refuse_undo() const {
    if (undo_)
      throw std::logic_error{"a call with an undo must be passed to "
                             "troupe::atomically"};
  }

  calls::call_port* port_;
  calls::call request_;
  rare<calls::undo_message> undo_;
};

/// A request to a partition actor. It runs at most once, and is never retried.
template <class T>
using pending_ask = pending_call<T, false>;

/// `co_await when_all(calls)` sends all calls at once, and returns their
/// replies in the same order.
template <class T, bool IsRetried = true>
auto when_all(std::vector<pending_call<T, IsRetried>> calls) {
  auto count = calls.size();
  return calls::await_calls<std::vector<reply<T>>>(
      count, [calls = std::move(calls)](auto& results, auto arrive) mutable {
        results.resize(calls.size());
        for (std::size_t i = 0; i < calls.size(); ++i)
          calls::start_into(calls[i], results[i], arrive);
      });
}

/// The same for calls of different types; the result is a tuple.
template <class... Ts, bool... AreRetried>
auto when_all(pending_call<Ts, AreRetried>... calls) {
  return calls::await_calls<std::tuple<reply<Ts>...>>(
      sizeof...(Ts),
      [... calls = std::move(calls)](auto& results, auto arrive) mutable {
        std::apply(
            [&](auto&... slots) {
              (calls::start_into(calls, slots, arrive), ...);
            },
            results);
      });
}

} // namespace troupe
