#include <troupe/cluster/entity/store/job_table.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/entity_list.hpp>
#include <troupe/cluster/entity/format/transaction_plan.hpp>

namespace troupe::entities {

namespace {

// The kinds of records in a journal. The letters are stored.
constexpr char job_state_record = 's';
constexpr char open_call_record = 'o';     // by the call's id
constexpr char begun_request_record = 'b'; // likewise
constexpr char finished_call_record = 'f'; // in the order of the replies

std::string journal_key(const job_name& job, char kind) {
  return joined_fields(job.key, job.id, kind);
}

std::string call_key(const job_state& job, char kind, call_id id) {
  return journal_key(job.name, kind)
         + ordered_key(static_cast<std::uint64_t>(id));
}

std::string open_key(const job_state& job, call_id id) {
  return call_key(job, open_call_record, id);
}

std::string finished_key(const job_name& job, std::uint64_t index) {
  return journal_key(job, finished_call_record) + ordered_key(index);
}

open_call decode_open(std::string_view value) {
  open_call x;
  read_fields(value, x.id, x.attempt, x.to.region, x.to.key, x.to.type);
  read_added_fields(value, x.origin.executable, x.origin.payload);
  return x;
}

finished_job_call decode_finished(std::string_view value) {
  finished_job_call x;
  read_fields(value, x.id, x.at, x.to.region, x.to.key, x.to.type, x.code,
              x.type, x.bytes, x.quoted);
  read_added_fields(value, x.origin.executable, x.origin.payload);
  return x;
}

bool is_first_open(const job_state& job, call_id id) {
  return job.first_open.attempt != 0 && job.first_open.id == id;
}

// Lists the stored fields of a state once, for both directions.
template <class State, class Use>
auto with_fields(State& x, Use use) {
  auto& first = x.first_open;
  return use(x.type, x.position.at, x.position.number, x.finished, x.bytes,
             x.open, first.id, first.attempt, first.to.region, first.to.key,
             first.to.type, x.last_attempt, x.progressed_at, x.probe_at,
             x.retry_at, x.retries, x.failures, x.error, x.error_region,
             x.is_given_up, x.place, x.waits_for.kind, x.waits_for.partition,
             x.waits_for.name, x.next_call.region, x.next_call.key,
             x.next_call.type);
}

// The same for those that version 0.3 lacks.
template <class State, class Use>
auto with_added_fields(State& x, Use use) {
  return use(x.first_open.origin.executable, x.first_open.origin.payload,
             x.next_origin.executable, x.next_origin.payload, x.begun,
             x.release, x.change, x.accepted_executable);
}

std::string encode_state(const job_state& job) {
  return with_fields(job, [&](auto&... xs) {
    return with_added_fields(
        job, [&](auto&... added) { return joined_fields(xs..., added...); });
  });
}

queue_id waiting_queue_of(const job_state& job) {
  return {job.name.key, queue_kind::waiting_jobs, job.waits_for};
}

} // namespace

// -- jobs ---------------------------------------------------------------------

void job_table::add(queue& to, queue_item item, std::uint32_t release,
                    bool wakes) {
  wakes = wakes && woken.size() < limits_.cached_jobs;
  item.position.at = wakes ? clock + probe_period : clock;
  job_state job{{to.id.key, item.name}, to.id.to.name, item.position};
  job.progressed_at = item.since;
  job.release = release;
  journals_.replace(journal_key(job.name, job_state_record), std::nullopt,
                    encode_state(job));
  if (to.count == 0)
    to.wait_in(line_name(line_kind::jobs), item.position.at);
  advance_queue(to, item.position.at);
  queues_.add(to, std::move(item));
  if (wakes)
    woken.push_back(std::move(job.name));
}

std::optional<job_state> job_table::find(const job_name& name) {
  auto value = journals_.find(journal_key(name, job_state_record));
  if (!value)
    return std::nullopt;
  job_state job{name};
  with_fields(job, [&](auto&... xs) { read_fields(*value, xs...); });
  with_added_fields(job,
                    [&](auto&... xs) { read_added_fields(*value, xs...); });
  return job;
}

void job_table::write(const job_state& job) {
  auto key = journal_key(job.name, job_state_record);
  auto value = encode_state(job);
  if (auto before = journals_.find(key); before != value)
    journals_.replace(key, before, value);
}

queue_item job_table::request_of(const job_state& job) {
  queue jobs{queue_of(job)};
  auto item = queues_.item_at(jobs, job.position).value();
  queues_.load(jobs, item);
  return item;
}

// A paused queue keeps its line, which opens with the resumption.
void job_table::advance_queue(queue& jobs, uptime due) const {
  auto line = kind_of(jobs.line);
  if (line == line_kind::held
      || (line == line_kind::jobs && due < jobs.turn_at))
    jobs.wait_in(line_name(line_kind::jobs), due);
}

// A job that is due too early only gets a turn in vain. A short job therefore
// ends without having moved.
void job_table::save(job_state& job, uptime due) {
  TROUPE_ASSERT(due < never || job.place != 0,
                "[INV-JOB-5] nothing will ever wake a job");
  auto at = job.position.at;
  if (due > clock ? due < at || at <= clock : at > clock)
    set_due(job, due);
  write(job);
}

void job_table::set_due(job_state& job, uptime due) {
  if (job.position.at == due)
    return;
  auto jobs = queues_.get(queue_of(job));
  queues_.move(jobs, queues_.item_at(jobs, job.position).value(), due);
  job.position.at = due;
  if (due == never && jobs.count == 1 && kind_of(jobs.line) == line_kind::jobs)
    jobs.wait_in(line_name(line_kind::held), {});
  else if (due < never)
    advance_queue(jobs, due);
  queues_.save(jobs);
}

void job_table::save_and_wake(job_state& job) {
  bool is_listed = !woken.empty() && woken.back() == job.name;
  bool wakes = is_listed || woken.size() < limits_.cached_jobs;
  save(job, wakes ? clock + probe_period : clock);
  if (wakes && !is_listed)
    woken.push_back(job.name);
}

void job_table::erase(job_state& job, queue& from, const queue_item& item) {
  leave_place(job);
  for (auto& call : open_calls(job))
    erase_open(job, call.id);
  for (auto& request : begun_requests(job))
    erase_begun(job, request.id);
  erase_finished(job.name, job.finished, job.position.number);
  journals_.write(journal_key(job.name, job_state_record), std::nullopt);
  queues_.remove(from, item);
}

void job_table::line_up(queue& jobs) {
  for (auto& first : queues_.read(jobs, 1))
    if (first.position.at == never)
      jobs.wait_in(line_name(line_kind::held), {});
    else
      jobs.wait_in(line_name(line_kind::jobs),
                   std::max(first.position.at, clock));
}

void job_table::mark_stalled(const job_state& job) {
  auto jobs = queues_.get(queue_of(job));
  auto marked =
      jobs.error.empty() ? std::nullopt : find({job.name.key, jobs.error});
  if (marked && marked->progressed_at <= job.progressed_at)
    return;
  jobs.error = job.name.id;
  queues_.save(jobs);
}

std::optional<job_state>
job_table::stalled_in(queue& jobs, const queue_item& first, wall_time before) {
  std::optional<job_state> found;
  auto consider = [&](const std::string& id) {
    if (auto job = find({jobs.id.key, id}); job && job->rank() < before) {
      before = job->rank();
      found = std::move(job);
    }
  };
  if (first.since < before)
    consider(first.name);
  if (jobs.count == 1)
    return found;
  for (auto& waiting : queues_.read(jobs, 1, {never}))
    consider(waiting.name);
  if (!jobs.error.empty())
    consider(jobs.error);
  return found;
}

// -- waiting ------------------------------------------------------------------

void job_table::take_place(job_state& job, const destination& to,
                           std::uint64_t number) {
  job.waits_for = to;
  job.place = number;
  auto waiting = queues_.get(waiting_queue_of(job));
  if (waiting.count == 0)
    waiting.wait_in(line_for(to), clock);
  queues_.add(waiting, {.payload = job.name.id, .position = {{}, number}});
  queues_.save(waiting);
}

void job_table::leave_place(job_state& job) {
  if (job.place == 0)
    return;
  auto waiting = queues_.get(waiting_queue_of(job));
  queues_.remove(waiting, queues_.item_at(waiting, {{}, job.place}).value());
  queues_.save(waiting);
  job.place = 0;
  job.waits_for = {};
}

job_state job_table::job_at(const queue& waiting, const queue_item& place) {
  return find({waiting.id.key, place.payload}).value();
}

// -- calls --------------------------------------------------------------------

void job_table::add_open(job_state& job, const open_call& x) {
  ++job.open;
  if (job.first_open.attempt == 0) {
    job.first_open = x;
    return;
  }
  journals_.replace(open_key(job, x.id), std::nullopt,
                    joined_fields(x.id, x.attempt, x.to.region, x.to.key,
                                  x.to.type, x.origin.executable,
                                  x.origin.payload));
}

std::optional<open_call> job_table::find_open(const job_state& job,
                                              call_id id) {
  if (is_first_open(job, id))
    return job.first_open;
  auto value = journals_.find(open_key(job, id));
  return value ? std::optional{decode_open(*value)} : std::nullopt;
}

void job_table::erase_open(job_state& job, call_id id) {
  --job.open;
  if (is_first_open(job, id))
    job.first_open = {};
  else
    journals_.write(open_key(job, id), std::nullopt);
}

std::vector<open_call> job_table::open_calls(const job_state& job) {
  std::vector<open_call> found;
  if (job.first_open.attempt != 0)
    found.push_back(job.first_open);
  if (found.size() == job.open)
    return found;
  auto prefix = journal_key(job.name, open_call_record);
  journals_.scan(prefix, prefix_end(prefix), [&](auto, auto value) {
    found.push_back(decode_open(value));
    return found.size() < job.open;
  });
  return found;
}

void job_table::put_begun(job_state& job, const begun_request& x) {
  auto key = call_key(job, begun_request_record, x.id);
  auto value = joined_fields(x.id, x.to.region, x.to.key, x.to.type,
                             x.origin.executable, x.origin.payload);
  auto before = job.begun > 0 ? journals_.find(key) : std::nullopt;
  job.begun += !before;
  if (before != value)
    journals_.replace(key, before, value);
}

void job_table::erase_begun(job_state& job, call_id id) {
  auto key = call_key(job, begun_request_record, id);
  auto before = job.begun > 0 ? journals_.find(key) : std::nullopt;
  job.begun -= before.has_value();
  journals_.replace(key, before, std::nullopt);
}

std::vector<begun_request> job_table::begun_requests(const job_state& job) {
  std::vector<begun_request> found;
  if (job.begun == 0)
    return found;
  auto prefix = journal_key(job.name, begun_request_record);
  journals_.scan(prefix, prefix_end(prefix), [&](auto, auto value) {
    auto& x = found.emplace_back();
    read_fields(value, x.id, x.to.region, x.to.key, x.to.type,
                x.origin.executable, x.origin.payload);
    return found.size() < job.begun;
  });
  return found;
}

void job_table::add_finished(job_state& job, const finished_job_call& x) {
  auto key = finished_key(job.name, job.finished++);
  auto value = joined_fields(x.id, x.at, x.to.region, x.to.key, x.to.type,
                             x.code, x.type, x.bytes, x.quoted,
                             x.origin.executable, x.origin.payload);
  job.bytes += paged_table::bytes_of(key, value);
  journals_.replace(key, std::nullopt, value);
}

finished_job_call job_table::finished_call(const job_state& job,
                                           std::uint64_t index) {
  return decode_finished(
      journals_.find(finished_key(job.name, index)).value_or(""));
}

std::string_view job_table::journal_of(std::string_view key) {
  auto rest = key;
  std::string_view entity, id;
  read_fields(rest, entity, id);
  return key.substr(0, key.size() - rest.size());
}

// The reply to an open call may be on its way.
std::optional<std::string> job_table::quoted_in(std::string_view key,
                                                std::string_view value) {
  auto kind = key.at(journal_of(key).size());
  if (kind == finished_call_record)
    return decode_finished(value).quoted;
  job_state job;
  if (kind == job_state_record)
    with_fields(job, [&](auto&... xs) { read_fields(value, xs...); });
  auto call = kind == open_call_record ? decode_open(value) : job.first_open;
  if (starts_transaction(call.to.type))
    return std::nullopt;
  std::string list;
  if (call.attempt != 0)
    add_to_list(list, call.to.region, call.to.key);
  return list;
}

// -- the journals of jobs that have ended -------------------------------------

// Erases the last page, and leaves an item for the rest. [INV-ENTITY-15]
void job_table::erase_finished(const job_name& name, std::uint64_t count,
                               std::uint64_t number) {
  std::size_t records = 0, bytes = 0;
  while (count > 0 && records++ < limits_.page_records
         && bytes < batch_bytes_max) {
    auto key = finished_key(name, --count);
    auto value = journals_.find(key);
    bytes += value.value_or("").size();
    journals_.replace(key, value, std::nullopt);
  }
  if (count == 0)
    return;
  auto remains = queues_.get({name.key, queue_kind::waiting_jobs, erasure});
  remains.wait_in(line_name(line_kind::ready), clock);
  queues_.add(remains, {.payload = joined_fields(name.id, count),
                        .position = {{}, number}});
  queues_.save(remains);
}

void job_table::erase_page(queue remains) {
  auto item = queues_.read(remains, 1).at(0);
  queues_.remove(remains, item);
  queues_.save(remains);
  job_name name{remains.id.key, {}};
  std::uint64_t count = 0;
  std::string_view rest = item.payload;
  read_fields(rest, name.id, count);
  erase_finished(name, count, item.position.number);
}

} // namespace troupe::entities
