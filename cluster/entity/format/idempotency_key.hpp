#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/call/call.hpp>

/// An idempotency key begins with its scope, so that a caller cannot obtain the
/// reply that is stored for another caller or for a procedure. [INV-CLIENT-1]
///
///     u TEXT          the program itself, or a caller without a name
///     n NAME \0 TEXT  an authenticated caller; names contain no \0
///     d ...           of a deferred call that has no key
///     j ID            of a job without a journal
///     J ...           a `reply_address`, which is never recorded
///     p ...           derived by a procedure
///     t ...           of a client's procedure that has no key, or derived from
///     it
namespace troupe::entities {

using calls::scoped_idempotency_key;

/// Such a key is needed only as long as its client retries.
inline bool is_temporary_key(std::string_view key) {
  return key.starts_with('t');
}

/// troupe itself repeats a procedure or a job, and relies on these keys.
inline bool is_procedure_key(std::string_view key) {
  return key.starts_with('p') || key.starts_with('j') || is_temporary_key(key);
}

/// The part that the caller has chosen.
inline std::string_view idempotency_text(std::string_view key) {
  if (key.starts_with('u'))
    return key.substr(1);
  return key.starts_with('n') ? key.substr(key.find('\0') + 1) : "";
}

/// Each half of a fingerprint hashes the request in its own way.
inline bool is_same_request(std::uint64_t x, std::uint64_t y) {
  return (x ^ y) >> 32 == 0 || (x ^ y) << 32 == 0;
}

/// HTTP writes a key with or without quotes. Returns the same key in the other
/// form, also within a derived key; empty: there is none. Records keep the form
/// that their call had, so that all releases find them.
std::string other_spelling(std::string_view key);

struct batch_item;
/// Names the recorded reply to a call. It is a hash, so that the call stays
/// deduplicated after its key has been erased, and begins with the key's own
/// hash, which determines its partition.
std::string reply_id_of(const batch_item& call);
inline constexpr std::size_t reply_id_bytes = 24;

} // namespace troupe::entities
