#pragma once

#include <troupe/runtime/http/api_backend.hpp>
#include <troupe/runtime/http/api_request.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <span>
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
  bool follow = true;     // false: ends after what is there
  credentials shown = {}; // the roles may change while the stream lasts
};

/// An answer with the states of one entity, as server-sent events.
struct state_stream {
  std::string region;
  std::string key;
  std::string state_type;
};

/// The connection continues with the client protocol.
struct client_upgrade {
  v1::Welcome welcome;
};

using api_reply =
    std::variant<api_answer, event_stream, state_stream, client_upgrade>;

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
};

/// Answers through `done`, now or later. Returns how long that may take; zero
/// when it answered.
using handler = std::chrono::milliseconds (*)(api_call& call, respond done);

/// Describes a route in /v1/openapi.json and in the manual. A body is a type of
/// openapi_types.cpp or a media type; empty: there is none.
struct route_manual {
  std::string_view operation;
  std::string_view summary;
  std::string_view request;
  int status;
  std::string_view response;
};

/// One path and method. Each group of routes is a table of these.
struct route {
  std::string_view method;
  std::string_view pattern; // "/v1/regions/{region}/ping"
  role needs;               // for parts of a body a handler may ask for more
  std::vector<std::string_view> params; // query parameters that it takes
  handler handle;
  route_manual manual;
};

std::span<const route> console_routes();
std::span<const route> status_routes();
std::span<const route> region_routes();
std::span<const route> message_routes();
std::span<const route> admin_routes();
std::span<const route> event_routes();
std::span<const route> feed_routes();
std::span<const route> entity_routes();
std::span<const route> data_routes();
std::span<const route> client_routes();

// -- what the groups share ----------------------------------------------------

api_answer to_answer(const api_error& error);

api_error to_api(const failure& why);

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

/// How long a message may take; nothing asked for: the default.
result<std::chrono::milliseconds> parse_timeout(const api_limits& limits,
                                                std::string_view name,
                                                std::string_view text);

/// The partition or key of a message, checked against its region.
result<target> parse_target(const api_call& call, const std::string& region);

} // namespace troupe::http
