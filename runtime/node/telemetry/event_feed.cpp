#include <troupe/runtime/node/telemetry/event_feed.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/map/event_kind.hpp>
#include <troupe/runtime/node/telemetry/event_rows.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

event_feed::event_feed(metrics::registry& to, std::size_t history)
    : moves_(to.distribution("troupe_move_seconds",
                             "Time from a partition's pause, or its assignment "
                             "if it had no owner, until it runs.",
                             metrics::latency_bounds_s())),
      cluster_(std::max<std::size_t>(history, 4096)) {
  // An alert on an increase needs the series to exist before the first event.
  for (int number = 1; number <= proto::EventKind_MAX; ++number)
    if (auto kind = static_cast<proto::EventKind>(number);
        proto::EventKind_IsValid(number))
      counts_[kind] = &to.count("troupe_events_total",
                                "Cluster and local events seen by this node.",
                                {{"event", name_of(kind)}});
}

void event_feed::hide_data_of(const std::string& region) {
  std::lock_guard guard{mutex_};
  hidden_.insert(region);
}

// The earliest events are created before the core knows the time.
static auto timed_row(const proto::Event& event) {
  auto row = to_row(event);
  if (row.time_ms == 0)
    row.time_ms = static_cast<std::int64_t>(wall_ms());
  return row;
}

void event_feed::add(const proto::Event& event) {
  std::lock_guard guard{mutex_};
  auto row = timed_row(event);
  if (event.local() && hidden_.contains(event.region()))
    row.hide_data();
  if (begun_) {
    log_.add(event, boot_now());
    if (auto counter = counts_.find(event.kind()); counter != counts_.end())
      counter->second->inc();
    if (row.move_ms.value_or(0) > 0)
      moves_.observe(*row.move_ms / 1000);
  }
  auto told = event;
  told.set_time_ms(static_cast<std::uint64_t>(row.time_ms.value_or(0)));
  if (event.local())
    told.set_seq(local_.append_next(std::move(row)));
  else
    cluster_.append(std::move(row));
  subscribers.send(told);
}

void event_feed::remember(const proto::Event& event) {
  std::lock_guard guard{mutex_};
  cluster_.append(timed_row(event));
}

bool event_feed::begin() {
  std::lock_guard guard{mutex_};
  return !std::exchange(begun_, true);
}

std::vector<log_line> event_feed::take_lines(boot_time now, bool all) {
  std::lock_guard guard{mutex_};
  return log_.take(now, all);
}

} // namespace troupe
