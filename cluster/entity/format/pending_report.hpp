#pragma once

#include <troupe/cluster/entity/format/queue.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

inline proto::PendingGroup pending_group(queue_kind kind, std::uint64_t count,
                                         std::uint64_t bytes,
                                         std::chrono::milliseconds age) {
  proto::PendingGroup out;
  out.set_kind(static_cast<proto::PendingKind>(kind));
  out.set_count(count);
  out.set_bytes(bytes);
  out.set_oldest_ms(std::max<std::int64_t>(age.count(), 0));
  return out;
}

/// Adds to the group of the same kind and type.
void add_group(proto::PendingReport& to, const proto::PendingGroup& part);
/// Adds to the backlog of the same kind and key, and keeps the ten largest.
void add_backlog(proto::PendingReport& to, const proto::PendingGroup& part);
inline constexpr int reported_jobs_max = 3;
/// Keeps those that have made no progress for the longest time.
void add_job(proto::PendingReport& to, const proto::EntityDetails::Item& job);
/// Keeps the ten with the longest waits.
void add_contention(proto::PendingReport& to, const proto::Contention& part);
/// Precedes `add_report` for each partition but the first.
void mark_partial_pauses(proto::PendingReport& x, proto::PendingReport& y);
void add_report(proto::PendingReport& to, const proto::PendingReport& part);
void add_report(proto::ViewReport& to, const proto::ViewReport& part);

} // namespace troupe::entities
