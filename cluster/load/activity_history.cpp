#include <troupe/cluster/load/activity_history.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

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
  for (std::size_t i = 0; i < now.requests.size(); ++i)
    out.add_request_counts(now.requests[i] - before.requests[i]);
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
        || reading.outbox_messages + reading.parked_messages > 0)
      active.emplace_back(activity_between(before, reading, elapsed))
          .set_region(region);
  last_ = std::move(now);
  auto count =
      std::clamp<std::size_t>((elapsed + step / 2) / step, 1, steps_max);
  steps_.insert(steps_.begin(), count, active);
  steps_.resize(std::min(steps_.size(), steps_max));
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
  return out;
}

latency_counts request_counts(const proto::Activity& activity) {
  latency_counts out{};
  auto& counts = activity.request_counts();
  std::copy_n(counts.begin(), std::min<std::size_t>(counts.size(), out.size()),
              out.begin());
  return out;
}

void add_activity(proto::Activity& sum, const proto::Activity& part) {
  sum.set_calls_per_second(sum.calls_per_second() + part.calls_per_second());
  sum.set_errors_per_second(sum.errors_per_second() + part.errors_per_second());
  sum.set_late_timers(sum.late_timers() + part.late_timers());
  sum.set_outbox_messages(sum.outbox_messages() + part.outbox_messages());
  sum.set_parked_messages(sum.parked_messages() + part.parked_messages());
  auto counts = request_counts(sum);
  std::ranges::transform(counts, request_counts(part), counts.begin(),
                         std::plus{});
  sum.mutable_request_counts()->Assign(counts.begin(), counts.end());
}

} // namespace troupe
