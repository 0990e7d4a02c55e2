#pragma once

#include <algorithm>

#include <troupe/cluster/entity/format/queue.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

inline constexpr std::string_view pauses_key = "pauses"; // in `table::meta`

inline bool selects(const proto::PendingFilter& filter, queue_kind kind) {
  return filter.kind() == proto::PENDING_KIND_UNSPECIFIED
         || filter.kind() == static_cast<int>(kind);
}

inline bool selects(const proto::PendingFilter& filter, queue_kind kind,
                    std::string_view key, std::string_view type) {
  return selects(filter, kind) && (!filter.has_key() || filter.key() == key)
         && (filter.type().empty() || filter.type() == type);
}

inline bool covers(const proto::PendingFilter& x,
                   const proto::PendingFilter& y) {
  return (!x.has_key() || y.has_key())
         && selects(x, static_cast<queue_kind>(y.kind()), y.key(), y.type());
}

inline bool is_same(const proto::PendingFilter& x,
                    const proto::PendingFilter& y) {
  return covers(x, y) && covers(y, x);
}

/// The pending work that an operator has paused in one partition.
struct pause_list {
  proto::Pauses stored;

  bool empty() const { return stored.filters().empty(); }

  bool stops(queue_kind kind, std::string_view key,
             std::string_view type) const {
    return !empty() && std::ranges::any_of(stored.filters(), [&](auto& one) {
      return selects(one, kind, key, type);
    });
  }

  /// Paused queues wait here. Each resumption opens it, and begins another.
  std::string line() const {
    return line_name(line_kind::paused, joined_fields(stored.generation()));
  }

  bool has(const proto::PendingFilter& filter) const {
    return std::ranges::any_of(stored.filters(),
                               [&](auto& one) { return is_same(one, filter); });
  }

  /// Ignores the limit.
  void add(const proto::PendingFilter& filter) {
    if (!has(filter))
      *stored.add_filters() = filter;
  }

  /// False if the list is full.
  bool pause(const proto::PendingFilter& filter) {
    if (std::cmp_less(stored.filters().size(), pauses_max))
      add(filter);
    return has(filter);
  }

  void resume(const proto::PendingFilter& filter) {
    erase_if([&](auto& one) { return covers(filter, one); });
  }

  void erase_if(auto is_ended) {
    auto& all = *stored.mutable_filters();
    auto end = std::remove_if(all.begin(), all.end(), is_ended);
    stored.set_generation(stored.generation() + (end != all.end()));
    all.erase(end, all.end());
  }
};

} // namespace troupe::entities
