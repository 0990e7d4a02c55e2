#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <google/protobuf/message.h>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/topic/notices.hpp>
#include <troupe/runtime/call/reply_codec.hpp>

namespace troupe {

struct migration_progress {
  bool is_complete = false;
  std::uint64_t entities = 0; // that have handled the message
  std::uint64_t rejected = 0; // of these
  /// Why some partition cannot continue; empty if all can.
  std::string error;
};

/// One page of a scan or find. For entities with objects, `State` is
/// `std::monostate`.
template <class State>
struct scan_page {
  std::vector<std::pair<std::string, State>> entries; // key and state
  /// The cursor of the next page; empty on the last page.
  std::string next;
};

} // namespace troupe

/// Converts between users' protobuf types and the bytes that the runtime moves.
namespace troupe::entities {

using calls::decode;
using calls::decode_reply;
using calls::error_in;
using calls::name_of;
using calls::protobuf_message;

void encode_unchecked(const google::protobuf::Message& message,
                      std::string& to);
/// Throws `handler_refusal` if the message is too large or too deeply nested.
void encode(const google::protobuf::Message& message, std::string& to);
std::string encode(const google::protobuf::Message& message);
/// A parsed message that reuses this thread's allocations. Protobuf never
/// releases memory, so the message is replaced from time to time.
template <class M, class Purpose>
M& parse_reusing(std::string_view bytes) {
  thread_local std::optional<M> message;
  thread_local std::size_t budget = 0;
  auto cost = bytes.size() + 1024;
  if (budget < cost) {
    message.emplace();
    budget = cost + value_bytes_max;
  }
  budget -= cost;
  decode(bytes, *message);
  return *message;
}

/// Also in nested messages, and also values that an enum lacks.
bool has_unknown_fields(const google::protobuf::Message& message);
scan_page<std::string> decode_page(std::string_view bytes);
migration_progress decode_progress(std::string_view bytes);

/// Reads a PresenceChange. Returns none if the subscriber has joined.
std::optional<leave_reason>
decode_presence(std::string_view bytes, Address& address, std::string& request);
/// The payload of the effect that runs a job.
std::string encode_job(std::string_view region, std::string_view key,
                       const google::protobuf::Message& request, wall_time now);

/// Ends a procedure with the exception that is being handled.
void fail_procedure(procedure_port& port);

} // namespace troupe::entities

namespace troupe::calls {

inline void read_reply(const outcome& result, migration_progress& to) {
  to = entities::decode_progress(result.bytes);
}

template <class State>
void read_reply(const outcome& result, scan_page<State>& to) {
  auto page = entities::decode_page(result.bytes);
  for (auto& [key, state] : page.entries) {
    to.entries.push_back({std::move(key), {}});
    if constexpr (!std::is_same_v<State, std::monostate>)
      decode(state, to.entries.back().second);
  }
  to.next = std::move(page.next);
}

} // namespace troupe::calls
