#include <troupe/cluster/load/activity_history.hpp>

#include <algorithm>
#include <ranges>
#include <utility>

namespace troupe {

static latency_buckets read_buckets(const auto& counts, const auto& seconds) {
  latency_buckets out;
  std::ranges::copy(counts | std::views::take(out.counts.size()),
                    out.counts.begin());
  std::ranges::copy(seconds | std::views::take(out.seconds.size()),
                    out.seconds.begin());
  return out;
}

latency_buckets requests_of(const proto::Activity& activity) {
  return read_buckets(activity.request_counts(), activity.request_seconds());
}

latency_buckets handlers_of(const proto::Activity& activity) {
  return read_buckets(activity.handler_counts(), activity.handler_seconds());
}

static void set_latencies(proto::Activity& to, const latency_buckets& requests,
                          const latency_buckets& handlers) {
  auto write = [](const latency_buckets& from, auto* counts, auto* seconds) {
    if (from.total() == 0)
      return;
    counts->Assign(from.counts.begin(), from.counts.end());
    seconds->Assign(from.seconds.begin(), from.seconds.end());
  };
  write(requests, to.mutable_request_counts(), to.mutable_request_seconds());
  write(handlers, to.mutable_handler_counts(), to.mutable_handler_seconds());
}

static proto::Activity activity_between(const region_reading& before,
                                        const region_reading& now,
                                        boot_time elapsed) {
  auto seconds =
      std::max(std::chrono::duration<float>{elapsed}.count(), 0.001f);
  proto::Activity out;
  out.set_calls_per_second(static_cast<float>(now.calls - before.calls)
                           / seconds);
  out.set_errors_per_second(static_cast<float>(now.errors - before.errors)
                            / seconds);
  set_latencies(out, now.requests.since(before.requests),
                now.handlers.since(before.handlers));
  out.set_entities(now.entities);
  out.set_is_counting(now.is_counting);
  out.set_late_timers(now.late_timers - before.late_timers);
  out.set_outbox_messages(now.outbox_messages);
  out.set_parked_messages(now.parked_messages);
  return out;
}

void activity_history::add(readings now, boot_time elapsed) {
  std::vector<proto::Activity> active;
  for (auto& [region, reading] : now)
    if (auto& before = last_[region];
        reading != before
        || reading.outbox_messages + reading.parked_messages + reading.entities
               > 0
        || reading.is_counting)
      active.emplace_back(activity_between(before, reading, elapsed))
          .set_region(region);
  last_ = std::move(now);
  auto count =
      std::clamp<std::size_t>((elapsed + step / 2) / step, 1, steps_max);
  steps_.insert(steps_.begin(), count, active);
  steps_.resize(std::min(steps_.size(), steps_max));
}

void activity_history::add_types(const std::string& region, readings now,
                                 boot_time elapsed) {
  auto& [last, newest] = types_[region];
  newest.clear();
  for (auto& [type, reading] : now)
    newest.emplace_back(activity_between(last[type], reading, elapsed))
        .set_type(type);
  last = std::move(now);
}

proto::NodeActivity
activity_history::read(const proto::ActivityQuery& query) const {
  proto::NodeActivity out;
  for (std::size_t age = 0; age < steps_.size() && age < query.steps(); ++age) {
    auto& sum = *out.add_steps();
    for (auto& one : steps_[age])
      if (query.region().empty() || query.region() == one.region())
        add_activity(sum, one);
  }
  if (!steps_.empty())
    out.mutable_regions()->Add(steps_.front().begin(), steps_.front().end());
  if (auto found = types_.find(query.region()); found != types_.end())
    for (auto& one : found->second.second)
      *out.add_types() = one;
  return out;
}

void add_activity(proto::Activity& sum, const proto::Activity& part) {
  sum.set_calls_per_second(sum.calls_per_second() + part.calls_per_second());
  sum.set_errors_per_second(sum.errors_per_second() + part.errors_per_second());
  sum.set_late_timers(sum.late_timers() + part.late_timers());
  sum.set_outbox_messages(sum.outbox_messages() + part.outbox_messages());
  sum.set_parked_messages(sum.parked_messages() + part.parked_messages());
  sum.set_entities(sum.entities() + part.entities());
  sum.set_is_counting(sum.is_counting() || part.is_counting());
  auto requests = requests_of(sum), handlers = handlers_of(sum);
  requests.add(requests_of(part));
  handlers.add(handlers_of(part));
  set_latencies(sum, requests, handlers);
}

} // namespace troupe
