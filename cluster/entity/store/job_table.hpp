#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/job_messages.hpp>
#include <troupe/cluster/entity/store/queue_table.hpp>

namespace troupe::entities {

struct job_name {
  std::string key; // of the entity that has started the job
  std::string id;

  friend auto operator<=>(const job_name&, const job_name&) = default;
};

struct call_name {
  std::string region{};
  std::string key{};
  std::string type{};

  friend bool operator==(const call_name&, const call_name&) = default;
};

/// A call that has left, and has no reply yet.
struct open_call {
  call_id id{};
  std::uint64_t attempt = 0;
  call_name to{}; // an entity
  call_origin origin{};
};

/// An effect, query or ask that may have run, and has no result yet.
struct begun_request {
  call_id id{};
  call_name to{};
  call_origin origin{};
};

/// A call with its reply or rejection.
struct finished_job_call {
  call_id id{};
  wall_time at{};
  call_name to{};
  errc code = errc::none;
  std::string type{};
  std::string bytes{};
  std::string quoted{}; // an `entity_list`
  call_origin origin{};
};

/// How a replay differs from its journal. The numbers are stored.
enum class job_change : std::uint8_t {
  none = 0,
  payload = 1,
  call = 2, // it lacks one that the job has been waiting for
  accepted_call = 3,
  sent_call = 4, // it lacks one that has left, which nobody can accept
};

/// A copy of the first record of a job's journal.
struct job_state {
  job_name name;
  std::string type{};       // of its request
  item_position position{}; // of its item; the time is when it is due
  std::uint64_t finished = 0;
  std::uint64_t bytes = 0; // of the finished calls
  std::uint64_t open = 0;
  /// Most jobs have one open call, which needs no record of its own. Its
  /// attempt is 0 if it is unused.
  open_call first_open{};
  std::uint64_t last_attempt = 0;
  wall_time progressed_at{};
  uptime probe_at{};
  uptime retry_at{};
  // Since its last progress.
  unsigned retries = 0;
  unsigned failures = 0; // the retries that count towards the limit
  std::string error{};
  std::string error_region{};
  /// It makes no further call, and fails once none is open.
  bool is_given_up = false;
  /// The number of its item among the `waiting_jobs`; 0: it has none.
  std::uint64_t place = 0;
  destination waits_for{};
  /// The call that has failed or cannot leave yet; without a type, none.
  call_name next_call{};
  call_origin next_origin{};
  std::uint64_t begun = 0;   // the number of its `begun_request`s
  std::uint32_t release = 0; // the cluster's, when the job began
  job_change change = job_change::none;
  std::uint32_t accepted_executable = 0; // it may send other payloads

  bool has_changed() const {
    return awaits_acceptance()
           || (!is_given_up && change == job_change::sent_call);
  }
  /// The lowest is reported first.
  wall_time rank() const { return has_changed() ? wall_time{} : progressed_at; }
  bool awaits_acceptance() const {
    return !is_given_up
           && (change == job_change::payload || change == job_change::call);
  }
};

/// The jobs of one partition, under the keys of the entities that started them.
///
/// A job stays an item of the queue for its key and type until it ends, so
/// operators and backpressure treat it like an effect. The item has the
/// request, and its position says when the job is due. The journal has the
/// rest.
///
/// A caller takes a `job_state`, changes it and its calls, and then saves it.
///
/// Invariants: [INV-JOB-1], [INV-JOB-5] in ../README.md.
class job_table {
public:
  /// The due time of a job that has a place among the `waiting_jobs`.
  static constexpr uptime never = std::chrono::years{100};

  job_table(paged_table& journals, queue_table& queues,
            const size_limits& limits)
      : journals_(journals), queues_(queues), limits_(limits) {}

  static queue_id queue_of(const job_state& job) {
    return {
        job.name.key, queue_kind::external, {target_kind::job, 0, job.type}};
  }
  static std::string line_for(const destination& to) {
    return line_name(line_kind::receiver, to.text());
  }

  uptime clock{}; // of the queues, in the current step
  /// Jobs that should run before they are due. If the list is lost, they are
  /// due within the `probe_period`, or for the next owner.
  std::deque<job_name> woken;

  // -- jobs -------------------------------------------------------------------

  std::uint64_t count() const {
    return queues_.total_of(queue_kind::external, target_kind::job).items;
  }
  /// The item is named after the job's id. The caller saves the queue.
  void add(queue& to, queue_item item, std::uint32_t release, bool wakes);
  std::optional<job_state> find(const job_name& name);
  /// Its payload is a Job.
  queue_item request_of(const job_state& job);
  /// The job is due at that time or earlier, but not before the next step
  /// unless that time has come.
  void save(job_state& job, uptime due);
  /// Makes it due at exactly that time. The caller saves the job.
  void set_due(job_state& job, uptime due);
  void save_and_wake(job_state& job);
  /// The caller saves the job's queue.
  void erase(job_state& job, queue& from, const queue_item& item);
  /// Puts a queue of jobs into the line for its first one.
  void line_up(queue& jobs);
  /// Remembers the job in its queue, unless an earlier one is still stalled.
  void mark_stalled(const job_state& job);
  /// Of a few likely jobs of this queue, the one that has been idle for
  /// longest, if since before that time.
  std::optional<job_state> stalled_in(queue& jobs, const queue_item& first,
                                      wall_time before);

  // -- waiting ----------------------------------------------------------------

  void take_place(job_state& job, const destination& to, std::uint64_t number);
  void leave_place(job_state& job);
  /// The job that an item of the `waiting_jobs` stands for.
  job_state job_at(const queue& waiting, const queue_item& place);

  // -- calls ------------------------------------------------------------------

  void add_open(job_state& job, const open_call& call);
  std::optional<open_call> find_open(const job_state& job, call_id id);
  void erase_open(job_state& job, call_id id);
  std::vector<open_call> open_calls(const job_state& job);
  /// Replaces an earlier one with that id.
  void put_begun(job_state& job, const begun_request& request);
  /// Ignores an unknown id.
  void erase_begun(job_state& job, call_id id);
  std::vector<begun_request> begun_requests(const job_state& job);
  void add_finished(job_state& job, const finished_job_call& call);
  finished_job_call finished_call(const job_state& job, std::uint64_t index);

  /// The `entity_list` of a record in a journal, without the job's own entity.
  /// None: it awaits a transaction, whose result may quote further ones.
  static std::optional<std::string> quoted_in(std::string_view key,
                                              std::string_view value);
  /// The start of the keys of the journal that has this record.
  static std::string_view journal_of(std::string_view key);

  // -- the journals of jobs that have ended -----------------------------------

  /// Its queues are `waiting_jobs` for this destination.
  static inline const destination erasure{target_kind::job};
  bool is_erasing() const {
    return queues_.total_of(queue_kind::waiting_jobs, erasure.kind).items > 0;
  }
  void erase_page(queue remains);

private:
  void write(const job_state& job);
  void advance_queue(queue& jobs, uptime due) const;
  void erase_finished(const job_name& name, std::uint64_t count,
                      std::uint64_t number);

  paged_table& journals_;
  queue_table& queues_;
  const size_limits& limits_;
};

} // namespace troupe::entities
