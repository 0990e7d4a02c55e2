#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

#include <troupe/cluster/call/results.hpp>
#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/deferral.hpp>
#include <troupe/proto/client.pb.h>

/// The parts of the client protocol that nodes and clients share. See
/// runtime/docs/reference/client-protocol.md.
namespace troupe::protocol {

inline constexpr std::string_view path = "/v1/connect";
inline constexpr std::string_view subprotocol = "troupe.v1";

inline constexpr std::string_view ask_all_type = "troupe.v1.AskAll";
inline constexpr std::string_view erase_type = "troupe.v1.Erase";
inline constexpr std::string_view scan_type = "troupe.v1.Scan";
inline constexpr std::string_view schema_type = "troupe.v1.GetSchema";

inline constexpr std::size_t client_id_bytes = 16;
/// Of a region or a message type.
inline constexpr std::size_t name_bytes_max = 255;
inline constexpr std::size_t client_frame_bytes_max = 2u << 20;
inline constexpr std::size_t node_frame_bytes_max = 32u << 20;
/// A frame of this size takes no further request or response.
inline constexpr std::size_t frame_bytes_full = 256u << 10;
/// Per connection.
inline constexpr std::size_t open_requests_max = 16384;
inline constexpr std::size_t watches_max = 16384;

inline constexpr std::chrono::seconds heartbeat_period{3};
/// While a request other than a watch is open.
inline constexpr std::chrono::milliseconds busy_heartbeat_period{250};
inline constexpr std::chrono::seconds silence_max{10};

/// The request has had no effect, and may succeed at another node, or a moment
/// later.
inline bool is_transient(errc code) {
  return code == errc::stopping || code == errc::wrong_state
         || code == errc::no_quorum;
}

using calls::code_of;
using calls::outcome_of;
using calls::write_error;
using calls::write_result;

} // namespace troupe::protocol
