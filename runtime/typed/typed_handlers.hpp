#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <caf/detail/scope_guard.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>

#include <troupe/actors/partition/declared_behavior.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/actors/plane/message/stream_place.hpp>
#include <troupe/actors/router/actor_request.hpp>
#include <troupe/runtime/typed/typed_partition.hpp>

/// Runs the handlers of a `typed_partition`, and turns their results into
/// responses.
namespace troupe::detail {

/// Who gets a handler's response.
enum class recipient : std::uint8_t {
  nobody,
  caller,
  stream // a feed or an entity's outbox, which repeats a failed message
};

/// Of the message that the actor is handling.
recipient current_recipient(partition& self);

/// The message that a handler is answering.
struct handled_message {
  std::string_view key;
  std::string_view type;
  recipient to;
};

/// The response of a handler that has ended with `error`. It never claims that
/// the handler has not run. Reports what no caller will see.
caf::message response_for(partition& self, const handled_message& message,
                          const call_error& error);

/// Of a stream's message whose handler waits. Its later events and outputs
/// belong to the same position, so that a repetition is recognized.
struct stream_progress {
  stream_place place;
  std::uint32_t outputs;
};
/// Null if no stream has sent the current message.
std::unique_ptr<stream_progress> suspend_stream_message(partition& self);
void resume_stream_message(partition& self, const stream_progress& progress);

/// The handler holds its key's turn from the first of these to the second.
void begin_wait(partition& self, suspended_handler& handler,
                std::string_view key, std::string_view type);
void end_wait(partition& self, suspended_handler& handler,
              const request_context& request, bool has_failed);

template <class Reply>
caf::message response_for(partition& self, const handled_message& message,
                          reply<Reply>&& result) {
  if (!result)
    return response_for(self, message, result.error());
  if constexpr (std::is_void_v<Reply>)
    return {};
  else
    return caf::make_message(*std::move(result));
}

/// One run of a handler that returns a `task`. It copies the arguments, because
/// the mailbox reuses them.
template <class Reply, class M>
class awaiting_handler final : public suspended_handler {
public:
  awaiting_handler(partition& self, const std::string& key, const M& message,
                   const proto::TopicJoin* join)
      : self_(self),
        key_(key),
        message_(message),
        to_(current_recipient(self)) {
    if (join)
      join_ = *join;
  }
  ~awaiting_handler() override { end(true); }

  /// A task that does not wait responds like any other handler.
  template <class Actor>
  caf::result<caf::message> start(Actor& self) {
    scope running{this};
    if (task_.emplace(call_handler(self, key_, message_)).await_ready())
      return finish();
    wait(self_.make_response_promise());
    command_ = request_scope::current()->request.command;
    timer_ = request_scope::current()->request.timer;
    begin_wait(self_, *this, key_, calls::name_of<M>());
    return caf::delegated<caf::message>{};
  }

  void before_resume() override {
    if (task_ && progress_)
      resume_stream_message(self_, *progress_);
  }

  void after_resume() override {
    if (!task_)
      return;
    auto promise = std::move(promise_); // an exception breaks it
    if (task_->is_done())
      promise.deliver(finish());
    else
      wait(std::move(promise));
  }

private:
  // Rethrows the task's exception in the actor.
  caf::message finish() {
    auto ended = std::move(*task_);
    task_.reset();
    bool has_failed = true;
    auto guard = caf::detail::make_scope_guard([&] { end(has_failed); });
    auto result = ended.await_resume();
    has_failed = !result;
    auto response = response_for(self_, {key_, calls::name_of<M>(), to_},
                                 std::move(result));
    return join_
               ? finish_join(self_, *join_, key_, message_, std::move(response))
               : std::move(response);
  }

  void end(bool has_failed) {
    if (is_waiting)
      end_wait(self_, *this, {.timer = timer_, .command = command_},
               has_failed);
  }

  void wait(caf::response_promise promise) {
    promise_ = std::move(promise);
    progress_ = suspend_stream_message(self_);
  }

  partition& self_;
  const std::string key_;
  const M message_;
  const recipient to_;
  rare<proto::TopicJoin> join_; // if the message is a request to subscribe
  caf::response_promise promise_;
  std::shared_ptr<open_command> command_;
  std::uint64_t timer_ = 0;
  std::unique_ptr<stream_progress> progress_;
  std::optional<task<Reply>> task_;
};

template <class Reply, class Result>
inline constexpr auto kind_of_result =
    std::is_same_v<Result, task<Reply>> ? handler_traits::result::task
    : std::is_same_v<Result, Reply> || std::is_same_v<Result, reply<Reply>>
        ? handler_traits::result::value
        : handler_traits::result::promise;

/// Two ways to treat what a handler returns. This one passes it on to CAF.
struct returning {
  using result = caf::result<caf::message>;

  result operator()(caf::message response) const { return response; }
  template <class Reply>
  result operator()(Reply&& reply) const {
    if (routed
        && try_respond(*routed, calls::name_of<std::decay_t<Reply>>(), reply))
      return caf::delegated<caf::message>{};
    return caf::make_message(std::forward<Reply>(reply));
  }

  partition* routed = nullptr; // if the message is its current routed one
};

/// This one responds to the current routed message.
struct responding {
  using result = void;

  void operator()(caf::message response) const { respond(self, response); }
  template <class Reply>
  void operator()(Reply&& reply) const {
    if (!try_respond(self, calls::name_of<std::decay_t<Reply>>(), reply))
        [[unlikely]]
      (*this)(caf::make_message(std::forward<Reply>(reply)));
  }

  partition& self;
};

template <class Reply, class Actor, class M, class Finish = returning>
typename Finish::result run_handler(Actor& self, const std::string& key,
                                    const M& message, Finish finish = {}) {
  using result =
      std::remove_cvref_t<decltype(call_handler(self, key, message))>;
  auto failed = [&](const call_error& error) {
    return finish(response_for(
        self, {key, calls::name_of<M>(), current_recipient(self)}, error));
  };
  if constexpr (kind_of_result<Reply, result> == handler_traits::result::value)
    request_scope::current()->request.replies_later = false;
  try {
    if constexpr (std::is_same_v<result, task<Reply>>) {
      return std::make_shared<awaiting_handler<Reply, M>>(self, key, message,
                                                          nullptr)
          ->start(self);
    } else if constexpr (std::is_void_v<result>) {
      call_handler(self, key, message);
      return finish(caf::message{});
    } else if constexpr (std::is_same_v<result, Reply>) {
      return finish(call_handler(self, key, message));
    } else if constexpr (std::is_same_v<result, reply<Reply>>) {
      auto value = call_handler(self, key, message);
      if (!value)
        return failed(value.error());
      if constexpr (std::is_void_v<Reply>)
        return finish(caf::message{});
      else
        return finish(*std::move(value));
    } else {
      caf::result<Reply> value = call_handler(self, key, message);
      caf::result<caf::message> out{std::move(value.value)};
      out.flag = value.flag;
      out.err = std::move(value.err);
      return out;
    }
  } catch (const call_error& error) {
    return failed(error);
  }
}

/// These two are the functions of `handler_traits`.
template <class Reply, class Actor, class M>
caf::result<caf::message> run_parsed(partition& self, const std::string& key,
                                     const google::protobuf::Message& message,
                                     bool is_routed) {
  return run_handler<Reply>(static_cast<Actor&>(self), key,
                            static_cast<const M&>(message),
                            returning{is_routed ? &self : nullptr});
}

template <class Reply, class Actor, class M>
bool run_encoded(partition& self, std::string_view key,
                 std::string_view bytes) {
  calls::recycled<M> message{bytes.size()};
  if (!calls::try_decode(bytes, *message))
    return false;
  run_handler<Reply>(static_cast<Actor&>(self), std::string{key},
                     std::as_const(*message), responding{self});
  return true;
}

/// The subscriber is added in the step in which its handler ends, so the
/// welcome and the following publications fit together.
template <class Welcome, class Actor, class M>
caf::result<caf::message> run_join(Actor& self, const std::string& key,
                                   const M& request,
                                   const proto::TopicJoin& join) {
  if (auto refusal = refuse_join(self, join, key))
    return std::move(*refusal);
  using result =
      std::remove_cvref_t<decltype(call_handler(self, key, request))>;
  if constexpr (!std::is_same_v<result, task<Welcome>>) {
    return finish_join(self, join, key, request,
                       run_handler<Welcome>(self, key, request).value);
  } else {
    try {
      return std::make_shared<awaiting_handler<Welcome, M>>(self, key, request,
                                                            &join)
          ->start(self);
    } catch (const call_error& error) {
      return response_for(self, {key, calls::name_of<M>(), recipient::caller},
                          error);
    }
  }
}

} // namespace troupe::detail
