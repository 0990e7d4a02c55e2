#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/batch.hpp>

namespace troupe::entities {

/// A call that has to wait gets a reply of this type, so that its channel can
/// continue. The payload is a `ticket`, with which the caller polls.
inline constexpr std::string_view deferred_type = "troupe.v1.Deferred";

/// The text of the `outcome_unknown` after which another poll may succeed.
inline constexpr std::string_view no_result_yet =
    "no result while the caller waited, because a transaction has not "
    "finished; the call may still take effect";

/// The text of the `outcome_unknown` that a repetition gets after a scrub.
inline constexpr std::string_view reply_is_erased =
    "the call took effect, but its reply was erased with its entity";

/// With the entity's key, it names a record of the `reply_table`.
struct ticket {
  std::string_view type;
  std::string_view idempotency_key;

  std::string text() const { return joined_fields(type, idempotency_key); }
  bool read(std::string_view text) {
    return take_fields(text, type, idempotency_key);
  }
};

/// In a poll, this follows the id of a result that the node has received, and
/// will not ask for again.
inline constexpr char confirmation_mark = '!';

/// A deferred call without an idempotency key gets one with this prefix.
inline std::string deferral_scope(std::string_view client) {
  return joined_fields('d', client);
}
inline std::string deferral_key(std::string_view client, std::uint64_t number,
                                bool is_read) {
  return deferral_scope(client) + joined_fields(number) + (is_read ? 'r' : 'w');
}
inline bool is_deferral_key(std::string_view key) {
  return key.starts_with('d');
}
inline bool is_deferred_read(std::string_view key) {
  return is_deferral_key(key) && key.ends_with('r');
}

} // namespace troupe::entities
