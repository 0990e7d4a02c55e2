#pragma once

#include <algorithm>

#include <troupe/cluster/entity/format/limits.hpp>

/// The largest things that the limits allow. The compiler checks that each can
/// be logged and sent, so whatever commits can be delivered, copied and split.
/// [INV-ENTITY-18]
namespace troupe::entities::largest {

/// Keys, types, errors, traces and idempotency keys, also those that nested
/// procedures derive, and the names of all entities of a transaction.
inline constexpr std::size_t names = 256u << 10;
static_assert(2 * transaction_entities_max * key_bytes_max
                  + 5 * procedure_depth_max * key_bytes_max
              <= names);

/// The `prepare` of a transaction has requests and replies.
inline constexpr std::size_t message = 2 * value_bytes_max + names;
/// The replies to one batch of calls, which their client's cursor stores.
inline constexpr std::size_t cursor = size_limits{}.step_bytes + message;
inline constexpr std::size_t record =
    std::max({message, cursor, hold_output_bytes_max,
              job_result_bytes_max + 2 * value_bytes_max}) // with a page's keys
    + names;
/// A batch ends with the item that fills it. So does a transfer of a split.
inline constexpr std::size_t batch = 2 * batch_bytes_max + record + names;

/// A page or list ends with the item that fills it.
inline constexpr std::size_t page = 2 * value_bytes_max + names;
/// An entity's details have a state, three lists, a hold and some receipts.
inline constexpr std::size_t details =
    value_bytes_max + 3 * page + (1 + listed_receipts_max) * names;
inline constexpr std::size_t batch_reply = size_limits{}.step_bytes + details;

static_assert(std::max(batch, batch_reply) + names <= frame_bytes_min);

/// A full step, and one more handler that erases an entity with all its maps or
/// one change of all its timers. During a split, each write is logged twice.
inline constexpr std::size_t log_entry =
    full_step_bytes
    + 2
          * (output_bytes_max + record
             + std::max(map_key_bytes_max, timers_max* value_bytes_max));

} // namespace troupe::entities::largest
