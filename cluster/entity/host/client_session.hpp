#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// A client's cursor while the host runs one of its batches. The client has
/// received all replies before the batch's first call, so only the replies to
/// this batch are stored. [INV-ENTITY-6]
class client_session {
public:
  client_session(store& data, const batch_header& header, wall_time now)
      : data_(data), id_(header.client) {
    next_.used = std::max({now, header.sent, header.oldest_call});
    next_.active_at = data.running;
    if (auto known = data.clients().find(id_)) {
      last_ = known->last;
      replies_ = known->replies;
      next_.used = std::max(next_.used, known->used);
    } else {
      // After the time has gone back, new calls are below the watermark too.
      auto made = header.oldest_call;
      bool is_new = made >= now - retry_window && made <= now + retry_window;
      expired_ = made <= data.clients().watermark && !is_new;
    }
  }

  /// The calls may have run under a cursor that is gone. [INV-ENTITY-7]
  bool is_expired() const { return expired_; }
  std::string_view client() const { return id_; }
  bool has_seen(std::uint64_t counter) const { return counter <= last_; }

  /// The stored reply to a call that it `has_seen`. Counters must ascend.
  outcome repeat(std::uint64_t counter) {
    std::uint64_t number = 0;
    outcome found;
    for (auto rest = replies_;
         take_fields(rest, number, found.code, found.type, found.bytes)
         && number <= counter;) {
      replies_ = rest;
      if (number == counter) {
        record(counter, found);
        return found;
      }
    }
    return {errc::outcome_unknown, {}, "the reply is no longer stored"};
  }

  void record(std::uint64_t counter, const outcome& result) {
    if (next_replies_.empty())
      next_replies_.reserve(std::min<std::size_t>(replies_.size(), 16384));
    next_.last = counter;
    put_fields(next_replies_, counter, result.code, result.type, result.bytes);
  }

  /// Stores the cursor if a new call has run.
  void close() {
    next_.replies = next_replies_;
    if (next_.last > last_)
      data_.clients().put(id_, next_);
    TROUPE_ASSERT(next_.last <= last_ || data_.writes().delays_replies(),
                  "[INV-ENTITY-3] a reply would leave before its commit");
  }

private:
  store& data_;
  std::string_view id_;
  std::uint64_t last_ = 0;   // before this batch
  std::string_view replies_; // stored before this batch, and not yet passed
  bool expired_ = false;
  client_cursor next_;
  std::string next_replies_;
};

} // namespace troupe::entities
