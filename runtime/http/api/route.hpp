#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/http/api/api_request.hpp>
#include <troupe/runtime/http/json/message_schema.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::http {

/// A whole answer.
struct api_answer {
  int status = 200;
  std::string body;
  std::string content_type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers = {};
};

/// An answer that is written as events come.
struct event_stream {
  event_sequence sequence = event_sequence::cluster;
  std::uint64_t since = 0;
  bool follow = true;    // false: ends after what is there
  std::string history{}; // of `since`; empty: the reader has not named it
};

/// An answer with the states of one entity, as server-sent events.
struct state_stream {
  std::string region;
  std::string key;
  std::string state_type;
  bool reports_status = false; // whether the state may be stale
};

/// An answer with the items of one subscription, as server-sent events.
struct item_stream {
  std::string region;
  v1::Subscribe request;
  bool begins_with_gap = false;
};

/// The connection continues with the client protocol.
struct client_upgrade {
  v1::Welcome welcome;
};

/// An answer that the connection's thread renders, because the thread that has
/// its data serves all connections.
using deferred_answer = std::function<api_answer()>;

using api_reply = std::variant<api_answer, event_stream, state_stream,
                               item_stream, client_upgrade, deferred_answer>;

/// Takes the one reply of a request, from any thread.
using respond = std::function<void(api_reply)>;

struct api_limits {
  std::size_t key_bytes_max = 64 * 1024;
  std::chrono::milliseconds message_timeout{5'000}; // when none is asked for
  std::chrono::milliseconds message_timeout_max{600'000};
  std::chrono::milliseconds command_timeout{10'000}; // plans, moves, drains
};

/// A request that matched a route.
struct api_call {
  api_backend& backend;
  const api_limits& limits;
  const api_request& request; // but for its body
  const caller& who;
  std::vector<std::string> args; // what stands for {name} in the pattern
  std::map<std::string, std::string> query;
  std::string body;

  status_source& view() const { return backend.view(); }
  std::string_view param(const char* name, std::string_view otherwise) const {
    auto found = query.find(name);
    return found == query.end() ? otherwise : found->second;
  }
};

/// The time within which a handler will answer, or its immediate refusal.
using pending = result<std::chrono::milliseconds>;

api_answer to_answer(const api_error& error, bool has_map = true);

error_body body_of(const api_error& error);
api_error to_api(const failure& why);

/// A body in /v1/openapi.json. An empty media type: there is none.
struct body_type {
  std::string_view media = {};
  json (*schema)(json& components) = nullptr; // of a management message

  template <class T>
  static body_type of() {
    if constexpr (described<T>)
      return {"application/json", schema_of<T>};
    return {};
  }
};

/// One path and method, with its entry in /v1/openapi.json and the manual.
///
/// Its handler is `result<T>(api_call&)` or `pending(api_call&, callback<T>)`,
/// where `T` is a management message or an alternative of `api_reply`. It may
/// demand further roles for parts of a request.
struct route {
  /// The `line` has the form "GET /v1/regions/{region}/ping?key&partition".
  /// A parameter that ends with * stands for all names with that prefix, and
  /// one that ends with ! is required.
  route(std::string_view line, role needed, std::string_view id, auto handler,
        std::string_view text, int success = 200)
      : needs(needed), operation(id), summary(text), status(success) {
    parse(line);
    bind(handler);
  }
  route takes(body_type body) && {
    request = body;
    return std::move(*this);
  }
  route or_status(int success) && {
    other_status = success;
    return std::move(*this);
  }
  route returns(body_type body) && {
    response = body;
    return std::move(*this);
  }

  std::string_view method;
  std::string_view pattern;
  std::vector<std::string_view> segments; // of the pattern
  std::vector<std::string_view> params;
  std::string_view required_param;
  role needs;
  std::function<pending(api_call&, const respond&)> handle;
  std::string_view operation;
  std::string_view summary;
  int status;
  int other_status = 0; // of a success
  body_type request;
  body_type response;

private:
  void parse(std::string_view line);

  template <class T>
  static api_reply reply_of(result<T> outcome, int code) {
    if (!outcome)
      return to_answer(outcome.error());
    if constexpr (described<T>)
      return api_answer{code, to_line(*outcome)};
    else
      return std::move(*outcome);
  }
  template <class T>
  void bind(result<T> (*handler)(api_call&)) {
    response = body_type::of<T>();
    handle = [handler, code = status](api_call& call, const respond& done) {
      done(reply_of(handler(call), code));
      return std::chrono::milliseconds{0};
    };
  }
  template <class T>
  void bind(pending (*handler)(api_call&, callback<T>)) {
    response = body_type::of<T>();
    handle = [handler, code = status](api_call& call, const respond& done) {
      return handler(call, [done, code](result<T> outcome) {
        done(reply_of(std::move(outcome), code));
      });
    };
  }
};

std::vector<route> console_routes();
std::vector<route> status_routes();
std::vector<route> region_routes();
std::vector<route> message_routes();
std::vector<route> admin_routes();
std::vector<route> event_routes();
std::vector<route> feed_routes();
std::vector<route> entity_routes();
std::vector<route> pending_routes();
std::vector<route> view_routes();
std::vector<route> query_routes();
std::vector<route> data_routes();
std::vector<route> client_routes();
std::vector<route> subscription_routes();

// -- what the groups share ----------------------------------------------------

/// A callback that passes an error on to `done`, and converts a value.
template <class T, class Convert>
auto converting(callback<T> done, Convert convert) {
  return [done = std::move(done), convert = std::move(convert)](auto outcome) {
    done(outcome ? result<T>{convert(*outcome)} : outcome.error());
  };
}

/// Submits a command for the caller, and converts its reply.
template <class T>
pending submit(api_call& call, proto::CommandRequest request, callback<T> done,
               auto convert) {
  call.backend.commands().submit(
      call.who, std::move(request),
      converting(std::move(done), std::move(convert)));
  return call.limits.command_timeout;
}

pending submit_for_region(api_call& call, proto::MapCommand command,
                          callback<region_reply> done);

planned_moves moves_of(const proto::CommandReply& reply);

/// Fails until the node has joined its cluster.
result<v1::Welcome> welcome_of(api_call& call);
/// The key in `?key=`.
result<std::string> parse_key(const api_call& call);

judgement judgement_of(const api_request& request, const caller& who,
                       std::optional<api_error> refused = {});

/// Why the caller may not do that, if it may not; the backend hears of it.
std::optional<api_error> refusal_of(const api_call& call, role needed,
                                    std::string_view region = {});

api_error region_not_found(const std::string& region);

/// The region in `?region=`; empty: all regions.
result<std::string> parse_scope(const api_call& call);

/// A number from a query parameter, all digits.
result<std::uint64_t> parse_number(std::string_view name,
                                   std::string_view text);

/// `true` or `1`, `false` or `0`.
result<bool> parse_flag(std::string_view name, std::string_view text);

/// The time in `?timeout_ms=`, or the default for messages.
pending parse_timeout(const api_call& call);

/// The partition or key of a message, checked against its region.
result<target> parse_target(const api_call& call, const std::string& region);

} // namespace troupe::http
