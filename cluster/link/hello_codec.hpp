#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/link/wire.hpp>

/// The one place where handshakes meet their schema (link.proto). Decoding
/// answers nothing for what no correct peer sends.
namespace troupe::link {

/// How a refusal for the lack of a common protocol ends.
inline constexpr const char* protocol_advice =
    "; stop all nodes, then start them with the newer release";

/// A refusal as it travels, with the incarnation of who refuses (none: it has
/// no id yet).
struct sent_refusal {
  refusal what;
  troupe::incarnation incarnation;
};

std::string encode(const hello& x);
std::optional<hello> decode_hello(std::string_view bytes);

std::string encode(const sent_refusal& x);
std::optional<sent_refusal> decode_refusal(std::string_view bytes);

/// Of one of them that does not decode.
malformed_reason flaw_of_handshake(const piece& x);

} // namespace troupe::link
