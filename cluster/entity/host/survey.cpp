#include <troupe/cluster/entity/host/survey.hpp>

#include <algorithm>

#include <troupe/cluster/entity/jobs/job_report.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>

namespace troupe::entities {

bool survey::has_subject() {
  auto next_timer = data_.timers().schedule.earliest();
  return !data_.queues().empty() || !data_.window().empty()
         || !data_.pauses().empty() || data_.has_open_steps()
         || !data_.contention().empty() || has_view_news(data_)
         || (context_.objects && context_.objects->has_news())
         || (next_timer && *next_timer < context_.now.wall - timer_late_after)
         || data_.recorded().keys_over_quota(context_.own(),
                                             data_.reply_quota())
                > 0;
}

auto survey::time_to_work() -> time {
  return result_ || has_subject() ? work_at_ - context_.now.steady
                                  : time::max();
}

void survey::add(const queue_id& id, std::uint64_t count, std::uint64_t bytes,
                 wall_time since, bool is_stopped) {
  since = since == wall_time{} ? first_time_.value() : since;
  auto group = pending_group(id.kind, count, bytes, context_.now.wall - since);
  add_group(current_.report, group);
  group.set_key(id.key);
  add_backlog(current_.report, group);
  if (id.kind != queue_kind::timers && bytes > current_.longest_bytes) {
    current_.longest_bytes = bytes;
    current_.longest_key = id.key;
  }
  auto keep_older = [&](auto& all, auto& name) {
    auto& oldest = all.try_emplace(name, since).first->second;
    oldest = std::min(oldest, since);
  };
  if (!is_stopped)
    keep_older(current_.oldest, id.kind);
  if (!is_stopped && id.to.kind == target_kind::effect)
    keep_older(current_.oldest_effects, id.to.name);
}

// Messages in transit are missing, because their channels report on them.
void survey::add_resident() {
  std::size_t left = 8192; // an earlier release may have left any number
  for (auto& [number, x] : data_.window().entries()) {
    if (left-- == 0)
      break;
    if (x->is_unqueued_external())
      add(queue_for(x->sender, *x), 1, x->bytes(), x->since,
          data_.pauses().stops(queue_kind::external, x->sender,
                               x->to.shown_type(x->type)));
  }
  for (auto& one : data_.timers().schedule.due(
           context_.now.wall - timer_late_after, data_.limits.page_records)) {
    queue_id id{{}, queue_kind::timers};
    std::string_view rest = one.id;
    read_fields(rest, id.key);
    add(id, 1, one.value.size(), one.at, false);
  }
}

void survey::add_transactions() {
  auto count = [this](const hold_table& steps, auto& overdue) {
    for (auto& [key, one] : steps.keys())
      if (steps.is_overdue(one) && context_.own().has(steps.entity_of(key))
          && overdue.count++ == 0)
        overdue.key = steps.entity_of(key);
  };
  count(data_.holds(), current_.holds);
  count(data_.receipts(), current_.receipts);
  data_.contention().advance(context_.own());
  proto::Contention shown;
  for (auto& [key, waited] : data_.contention().recent_waits()) {
    shown.set_key(key);
    shown.set_waited_ms(std::chrono::ceil<uptime>(waited).count());
    if (context_.own().has(key))
      add_contention(current_.report, shown);
  }
}

// A job that runs for long is healthy while it makes progress.
void survey::add_jobs(queue& one) {
  auto first = data_.queues().read(one, 1).at(0);
  add(one.id, one.count, one.bytes, first.since, true);
  auto since_of = [this](bool is_paused) {
    auto& known = idle_jobs_[is_paused];
    return known ? known->rank() : wall_time::max();
  };
  bool is_paused =
      data_.pauses().stops(one.id.kind, one.id.key, one.id.to.name);
  auto job = data_.jobs().stalled_in(one, first, since_of(is_paused));
  if (!job)
    return;
  is_paused = is_paused || job_calls_.is_paused(job->waits_for, one.id.key);
  if (job->rank() < since_of(is_paused))
    idle_jobs_[is_paused] = std::move(job);
}

void survey::describe_jobs() {
  current_.report.clear_jobs();
  current_.stalled_job.reset();
  for (bool is_paused : {false, true}) {
    auto& seen = idle_jobs_[is_paused];
    auto job = seen && context_.own().has(seen->name.key)
                   ? data_.jobs().find(seen->name)
                   : std::nullopt;
    if (!job)
      continue;
    auto shown = describe_job(context_, job_calls_, *job, reported_job_bytes);
    add_job(current_.report, shown);
    if (!is_paused)
      current_.stalled_job = std::move(shown);
  }
}

void survey::work() {
  constexpr std::size_t page_queues = 128;
  first_time_ = first_time_.value_or(context_.now.wall);
  if (next_.empty()) {
    current_ = {};
    queues_ = 0;
    idle_jobs_ = {};
    add_resident();
    add_transactions();
  }
  auto& queues = data_.queues();
  auto page = queues.list({}, next_, page_queues);
  for (auto& one : page)
    if (!context_.own().has(one.id.key) || one.id.kind >= queue_kind::calls) {
      continue;
    } else if (one.id.to.kind == target_kind::job) {
      add_jobs(one);
    } else {
      auto since = one.failing_since != wall_time{}
                       ? one.failing_since
                       : queues.read(one, 1).at(0).since;
      add(one.id, one.count, one.bytes, since,
          one.is_parked || kind_of(one.line) == line_kind::paused);
    }
  queues_ += page.size();
  next_ = page.size() < page_queues ? "" : page.back().id.text() + '\0';
  work_at_ = context_.now.steady
             + std::chrono::milliseconds{next_.empty() ? 1000 : 100};
  publish(next_.empty());
}

// A long pass is shown as soon as it knows more than the last one.
void survey::publish(bool is_complete) {
  if (!is_complete && queues_ <= published_queues_)
    return;
  published_queues_ = queues_;
  *current_.report.mutable_pauses() = data_.pauses().stored.filters();
  describe_jobs();
  auto& queues = data_.queues();
  current_.views = report_views(context_);
  current_.backlog_bytes_max = data_.backlog_bytes_max();
  current_.is_congested = queues.has_total_of(data_.limits.pending_bytes);
  current_.keys_over_quota =
      data_.recorded().keys_over_quota(context_.own(), data_.reply_quota());
  if (context_.objects)
    current_.objects = context_.objects->report();
  result_ =
      has_subject() ? std::make_shared<const survey_result>(current_) : nullptr;
}

} // namespace troupe::entities
