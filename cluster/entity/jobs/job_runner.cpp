#include <troupe/cluster/entity/jobs/job_runner.hpp>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/entity_list.hpp>
#include <troupe/cluster/entity/jobs/replay_check.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

namespace {

// The entities in the result of a find or scan.
std::string quoted_by(const call& request, const outcome& result) {
  std::string list;
  if (proto::EntityPage page;
      is_builtin(request) && request.type != change_views_type
      && page.ParseFromString(std::string{result.bytes}))
    for (auto& key : page.keys())
      add_to_list(list, request.region, key);
  return list;
}

proto::Job job_in(const queue_item& item) {
  proto::Job job;
  if (!job.ParseFromString(item.payload))
    throw malformed_data{};
  return job;
}

bool is_temporary(errc code) {
  using enum errc;
  return code == overloaded || code == expired || code == stopping
         || code == moved || code == no_owner || code == no_quorum
         || code == quarantined || code == outcome_unknown;
}

bool is_limit(errc code) {
  return code == errc::message_too_large || code == errc::key_too_long
         || code == errc::invalid_setting;
}

} // namespace

// -- turns --------------------------------------------------------------------

void job_runner::take_turn(queue one) {
  auto& [key, kind, to] = one.id;
  auto& pauses = data_.pauses();
  if (kind == queue_kind::waiting_jobs && to == job_table::erasure)
    return jobs_.erase_page(std::move(one));
  if (kind == queue_kind::external ? pauses.stops(kind, key, to.name)
                                   : sender_.is_paused(to, key)) {
    one.wait_in(pauses.line(), {});
    return data_.queues().save(one);
  }
  kind == queue_kind::external ? run_due(one.id) : run_waiting(one.id);
}

// Each job changes its queue, so the queue is read again.
void job_runner::run_due(const queue_id& jobs) {
  auto& queues = data_.queues();
  auto& budget = context_.budget;
  auto found = queues.get(jobs);
  for (auto& item : queues.read(found, data_.limits.page_records / 4 + 1)) {
    if (item.position.at > context_.clock)
      break;
    job_name name{jobs.key, item.name};
    advance(jobs_.find(name).value());
    if (auto left = jobs_.find(name);
        left
        && (left->retries > 0
            || left->progressed_at <= context_.now.wall - hold_patience))
      jobs_.mark_stalled(*left);
    if (budget.is_spent() || budget.was_slow())
      break;
  }
  found = queues.get(jobs);
  jobs_.line_up(found);
  queues.save(found);
}

void job_runner::run_waiting(const queue_id& waiting) {
  using namespace std::chrono_literals;
  auto& queues = data_.queues();
  auto& budget = context_.budget;
  auto found = queues.get(waiting);
  auto has_room = [&] { return sender_.has_room(waiting.to, waiting.key); };
  for (auto& place : queues.read(found, data_.limits.page_records / 4 + 1)) {
    if (!has_room())
      break;
    auto job = jobs_.job_at(found, place);
    jobs_.leave_place(job);
    advance(std::move(job), &waiting.to);
    if (budget.is_spent() || budget.was_slow())
      break;
  }
  found = queues.get(waiting);
  queues.read(found, 1); // raises its floor
  found.wait_in(job_table::line_for(waiting.to),
                context_.clock + (has_room() ? 0ms : 5ms));
  queues.save(found);
}

bool job_runner::run_woken() {
  if (jobs_.woken.empty())
    return false;
  auto name = std::move(jobs_.woken.front());
  jobs_.woken.pop_front();
  auto job = context_.own().has(name.key) ? jobs_.find(name) : std::nullopt;
  if (job && context_.budget.has_used_share(name.key)) // [INV-ENTITY-14]
    jobs_.save(*job, context_.clock);
  else if (job)
    advance(std::move(*job));
  context_.budget.count();
  return true;
}

auto job_runner::time_to_work() const -> time {
  auto next = runs_.next_expiry();
  if (modulus_ != data_.split.modulus)
    return {};
  // Late, to free many runs in one step.
  return next == time::max()
             ? next
             : next + std::chrono::milliseconds{500} - context_.now.steady;
}

void job_runner::work() {
  if (std::exchange(modulus_, data_.split.modulus) != modulus_)
    sender_.forget_foreign_requests();
  runs_.trim(context_.now.steady, data_.limits.cached_jobs);
}

// -- one job ------------------------------------------------------------------

void job_runner::advance(job_state job, const destination* turn) {
  auto& budget = context_.budget;
  auto now = context_.clock;
  auto next = next_step::waits;
  if (job.is_given_up && job.open == 0 && !is_paused(job)) {
    end(job, {errc::handler_failed, {}, job.error});
  } else if (is_paused(job)) { // [INV-JOB-3]
    runs_.erase(job.name);
    jobs_.save(job, now); // its queue will wait for the resumption
  } else {
    if (job.place == 0 && job.open > 0 && job.probe_at <= now)
      probe(job, turn);
    if (job.place == 0 && !job.is_given_up && job.retry_at <= now) {
      budget.begin_handler();
      next = run(job, turn);
      budget.end_handler(job.name.key, 0);
    }
    if (next == next_step::continues || (job.is_given_up && job.open == 0))
      jobs_.save_and_wake(job);
    else if (next == next_step::waits)
      jobs_.save(job, due_time(job));
  }
  budget.count();
}

uptime job_runner::due_time(const job_state& job) const {
  if (job.place != 0)
    return job_table::never;
  auto due = job.open > 0 ? job.probe_at : context_.clock + probe_period;
  if (job.retry_at <= context_.clock || job.is_given_up)
    return due;
  return job.open > 0 ? std::min(due, job.retry_at) : job.retry_at;
}

void job_runner::probe(job_state& job, const destination* turn) {
  for (auto& call : jobs_.open_calls(job)) {
    auto found = sender_.probe(job, call, turn);
    if (found && !found->error)
      return meet(job, *found, call.to);
    if (found)
      meet(job, *found, call.to);
    if (found && job.is_given_up) // the call has gone with its region
      jobs_.erase_open(job, call.id);
  }
  job.probe_at = context_.clock + probe_period;
}

auto job_runner::run(job_state& job, const destination* turn) -> next_step {
  auto* run = runs_.find(job.name);
  if (!run && !(run = start_run(job)))
    return next_step::waits;
  bool is_sound = replay(job, *run);
  if (auto& why = run->failure())
    fail(job, why->is_hopeless ? severity::hopeless : severity::curable,
         why->region, why->bytes);
  bool has_caught_up =
      is_sound && run->knows_open_calls && run->fed() == job.finished;
  auto next = has_caught_up ? send_calls(job, *run, turn)
              : is_sound    ? next_step::continues
                            : next_step::waits;
  if (auto* result = run->result(); result && has_caught_up) {
    auto last = *result;
    end(job, {last.code, last.type, last.bytes});
    return next_step::has_ended;
  }
  if (!is_sound || (job.finished == 0 && job.place != 0)) {
    runs_.erase(job.name);
  } else {
    runs_.keep(job.name, context_.now.steady);
    runs_.trim(context_.now.steady, data_.limits.cached_jobs);
  }
  return next;
}

job_run* job_runner::start_run(job_state& job) {
  auto item = jobs_.request_of(job);
  auto request = job_in(item);
  auto* type = context_.environment.find_type(request.region());
  auto* to = type ? type->find_method(request.type()) : nullptr;
  if (!to) {
    fail(job, severity::curable, {}, unknown_job_text(request));
    return nullptr;
  }
  return &runs_.add(job.name,
                    std::make_unique<job_run>(
                        context_.environment,
                        call{.region = type->name,
                             .key = request.key(),
                             .type = to->request_type,
                             .payload = std::move(*request.mutable_request()),
                             .procedure = to->procedure,
                             .release = job.release,
                             .trace = item.trace},
                        item.since, job.finished));
}

// Returns false if the run is of no further use. It stops early if the step has
// no more time. [INV-JOB-4]
bool job_runner::replay(job_state& job, job_run& run) {
  replay_check check{context_.environment, jobs_, job, run};
  auto differs = [&](const replay_check::result& found) {
    if (found) {
      job.change = found->kind;
      fail(job, severity::curable, {}, found->text);
    }
    return found.has_value();
  };
  while (run.fed() < job.finished && !run.failure()) {
    auto finished = jobs_.finished_call(job, run.fed());
    if (differs(check.sent(finished.id, finished.to, finished.origin)))
      return false;
    run.feed(finished);
    context_.budget.count();
    if (context_.budget.is_spent() && run.fed() < job.finished)
      return !run.failure();
  }
  if (run.failure())
    return false;
  if (!std::exchange(run.knows_open_calls, true)) {
    for (auto& call : jobs_.open_calls(job)) {
      if (differs(check.sent(call.id, call.to, call.origin)))
        return false;
      run.mark_sent(call.id);
    }
    for (auto [id, number] : sender_.requests_of(job.name))
      run.mark_sent(id);
    if (std::exchange(job.change, job_change::none)
        == job_change::accepted_call)
      forget_awaited_calls(job, run);
    return !differs(check.awaited());
  }
  return true;
}

void job_runner::forget_awaited_calls(job_state& job, const job_run& run) {
  job.next_call = {};
  for (auto& request : jobs_.begun_requests(job))
    if (!run.has_asked(request.id))
      jobs_.erase_begun(job, request.id);
}

auto job_runner::send_calls(job_state& job, job_run& run,
                            const destination* turn) -> next_step {
  job.next_call = {};
  job.next_origin = {};
  for (bool is_first = true; auto id = run.next_unsent(); is_first = false) {
    if (job.open + sender_.requests_of(job.name).size() >= job_calls_max)
      break;
    if (!is_first && data_.writes().size() >= data_.limits.step_bytes)
      return next_step::continues;
    auto& request = run.call_of(*id);
    if (auto found = sender_.send(job, *id, request, turn)) {
      job.next_call = name_of_call(request);
      job.next_origin = origin_of(context_.environment, request);
      if (found->error)
        job.next_origin.payload = 0;
      meet(job, *found, job.next_call);
      break;
    }
    run.mark_sent(*id);
    job.probe_at = context_.clock + probe_period;
  }
  return next_step::waits;
}

void job_runner::meet(job_state& job, const call_sender::obstacle& found,
                      const call_name& call) {
  if (found.error)
    return fail(job, found.is_hopeless ? severity::hopeless : severity::curable,
                {}, text_of(call) + " failed: " + found.error.detail);
  jobs_.take_place(job, found.waits_for, data_.next_item_number());
  if (found.is_outage) // later, its records would have to be read again
    jobs_.set_due(job, job_table::never);
}

// -- replies ------------------------------------------------------------------

void job_runner::receive(std::string_view bytes) {
  auto [address, result, others] = job_reply::from(bytes);
  auto to = reply_address::from(address);
  auto job = jobs_.find({std::string{to.key}, std::string{to.job}});
  auto call = job ? jobs_.find_open(*job, to.call) : std::nullopt;
  if (!call || call->attempt != to.attempt) // [INV-JOB-2]
    return;
  jobs_.erase_open(*job, call->id);
  // Its receiver is working, and would fall idle during a long backoff.
  if (result.bytes == job_call_expired.bytes
      && result.code == job_call_expired.code)
    job->retries = std::min(job->retries, 4u);
  // Other entities may have committed a transaction whose first one has lost
  // it.
  bool is_lost = result.code == errc::outcome_unknown
                 || (result.code == call_is_lost.code
                     && starts_transaction(call->to.type));
  std::string quoted{others};
  add_to_list(quoted, call->to.region, call->to.key);
  settle(*job, {call->id, call->to, call->origin}, result, std::move(quoted),
         is_lost || is_limit(result.code) ? severity::hopeless
         : is_temporary(result.code)      ? severity::temporary
                                          : severity::curable);
}

bool job_runner::request_ended(sequence number,
                               const std::optional<outcome>& result) {
  auto entry = sender_.take_request(number);
  if (!entry)
    return false;
  auto& request = *entry->awaited;
  auto job = jobs_.find({entry->sender, request.job}).value();
  if (!result) {
    if (auto* run = runs_.find(job.name))
      run->mark_unsent(request.id);
    wake(job);
    return true;
  }
  settle(job, {request.id, name_of_call(request.request), request.origin},
         *result, quoted_by(request.request, *result),
         request.function || is_temporary(result->code) ? severity::temporary
         : is_limit(result->code)                       ? severity::hopeless
                                                        : severity::curable);
  return true;
}

void job_runner::settle(job_state& job, const begun_request& ended,
                        const outcome& result, std::string quoted,
                        severity of_failure) {
  auto& [id, call, origin] = ended;
  job.probe_at = context_.clock + probe_period;
  if (result.code != errc::none && result.code != errc::rejected) {
    if (auto* run = runs_.find(job.name))
      run->mark_unsent(id);
    if (job.place == 0) {
      job.next_call = call;
      job.next_origin = {origin.executable, of_failure == severity::temporary
                                                ? origin.payload
                                                : 0};
    }
    fail(job, of_failure, call.region,
         text_of(call) + " failed: " + std::string{result.bytes});
  } else if (result.bytes.size() > job_result_bytes_max) {
    fail(job, severity::hopeless, {},
         limit_exceeded(errc::message_too_large,
                        "the result of " + text_of(call), result.bytes.size(),
                        job_result_bytes_max)
             .detail);
  } else if (!job.is_given_up) {
    job.progressed_at = context_.now.wall;
    jobs_.erase_begun(job, id);
    jobs_.add_finished(job,
                       {id, job.progressed_at, call, result.code,
                        std::string{result.type}, std::string{result.bytes},
                        std::move(quoted), origin});
    job.retries = job.failures = 0;
    if (job.retry_at <= context_.clock)
      job.error = job.error_region = {};
    if (job.bytes > data_.limits.journal_bytes)
      fail(job, severity::hopeless, {},
           limit_exceeded(errc::message_too_large, "its journal", job.bytes,
                          data_.limits.journal_bytes)
               .detail);
    else if (job.bytes > data_.limits.journal_bytes / 1024
             && data_.paged(table::journals).cache_bytes()
                    > data_.bytes_max() / 2)
      fail(job, severity::hopeless, {},
           "the journals fill half of partition " + context_.source);
  }
  wake(job);
}

void job_runner::wake(job_state& job) {
  auto& budget = context_.budget;
  if (job.is_given_up ? job.open > 0
                      : job.place != 0 || job.retry_at > context_.clock)
    jobs_.save(job, due_time(job));
  else if (budget.is_spent() || budget.has_used_share(job.name.key))
    jobs_.save_and_wake(job);
  else
    advance(std::move(job));
}

// Calls that fail together count once. `region` is empty for an error that
// quotes no data.
void job_runner::fail(job_state& job, severity how, std::string_view region,
                      std::string_view error) {
  if (job.is_given_up)
    return;
  job.error = for_people(error);
  job.error_region = region.empty() ? context_.type.name : region;
  if (how != severity::hopeless && job.retry_at <= context_.clock) {
    auto pause = std::chrono::ceil<uptime>(effect_backoff(++job.retries));
    if (how == severity::temporary) // jobs that failed together spread out
      pause -=
          pause * (hash_of(joined_fields(job.name.id, job.retries)) % 64) / 256;
    job.retry_at = context_.clock + pause;
    job.failures += how == severity::curable;
  }
  if (how != severity::hopeless && job.failures < data_.limits.job_failures)
    return;
  // The job's entity may lack the right to see another region's exception.
  if (how != severity::hopeless)
    job.error = "it has failed " + std::to_string(job.failures) + " times: "
                + (job.error_region == context_.type.name
                       ? job.error
                       : "see the errors of region '" + job.error_region + "'");
  job.is_given_up = true;
  jobs_.leave_place(job);
  sender_.withdraw_requests(job.name);
}

bool job_runner::retry_now(std::string_view key) {
  auto& queues = data_.queues();
  bool has_found = false;
  for (auto& jobs :
       queues.list(joined_fields(key, queue_kind::external, target_kind::job),
                   {}, SIZE_MAX))
    for (auto& item : queues.read(jobs, page_keys_max))
      if (auto job = jobs_.find({jobs.id.key, item.name}).value();
          job.retry_at > context_.clock) {
        job.retry_at = {};
        jobs_.save(job, context_.clock);
        has_found = true;
      }
  return has_found;
}

bool job_runner::accept_changes(job_state job) {
  if (!job.awaits_acceptance())
    return false;
  if (std::exchange(job.change, job_change::none) == job_change::payload)
    job.accepted_executable = context_.environment.executable();
  else
    job.change = job_change::accepted_call;
  job.retry_at = {};
  jobs_.save(job, context_.clock);
  return true;
}

// -- the end ------------------------------------------------------------------

void job_runner::erase(job_state& job, queue& from, const queue_item& item) {
  runs_.erase(job.name);
  sender_.withdraw_requests(job.name);
  jobs_.erase(job, from, item);
}

void job_runner::drop(queue& from, const queue_item& item) {
  auto job = jobs_.find({from.id.key, item.name}).value();
  erase(job, from, item);
}

// The result shares a log entry with the erasure. [INV-JOB-1]
void job_runner::end(job_state& job, outcome result) {
  auto jobs = data_.queues().get(job_table::queue_of(job));
  auto item = data_.queues().item_at(jobs, job.position).value();
  std::string failed;
  if (result.code != errc::none)
    result = {errc::none, job_failed_type,
              failed = job_failure(job_in(jobs_.request_of(job)), result)};
  erase(job, jobs, item);
  data_.queues().save(jobs);
  if (!result.type.empty())
    inboxes_.deliver({.key = job.name.key,
                      .type = result.type,
                      .payload = result.bytes,
                      .trace = item.trace.packed()},
                     true);
}

} // namespace troupe::entities
