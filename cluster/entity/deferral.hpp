#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/entity/batch.hpp>

namespace troupe::entities {

/// A call that has to wait gets a reply of this type, so that its channel can
/// continue. The payload is a `ticket`, with which the caller polls.
inline constexpr std::string_view deferred_type = "troupe.v1.Deferred";

/// The text of the `outcome_unknown` after which another poll may succeed.
inline constexpr std::string_view no_result_yet =
    "no result while the caller waited, because a transaction has not "
    "finished; the call may still take effect";

/// With the entity's key, it names a record of the `reply_table`.
struct ticket {
  std::string_view type;
  std::string_view idempotency_key;

  std::string text() const { return joined_fields(type, idempotency_key); }
  bool read(std::string_view text) {
    return take_fields(text, type, idempotency_key);
  }
};

/// A deferred call without an idempotency key gets this one, followed by its
/// number.
inline std::string deferral_scope(std::string_view client) {
  return joined_fields('d', client);
}
inline bool is_deferral_key(std::string_view key) {
  return key.starts_with('d');
}

} // namespace troupe::entities
