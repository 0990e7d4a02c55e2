#include <troupe/runtime/node/disk/entry_writer.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/actors/scheduling/run_soon.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

using namespace std::chrono_literals;

// A batch costs the nodes as much CPU time as dozens of records, so the
// interval between batches grows with the records per processor.
static boot_time batch_interval(std::size_t records) {
  return std::min<boot_time>(1400us, 12us * records / usable_processors());
}

// If true, nothing was written. The log's flag alone is not enough: it
// describes the last append, and a read may have failed since.
static bool is_out_of_space(const disk::event_log& log,
                            const disk::refusal& reason) {
  return reason.code == disk::errc::no_space && log.is_out_of_space();
}

entry_writer::entry_writer(std::unique_ptr<disk::event_log> log,
                           std::function<void(const disk::refusal&)> failed,
                           std::function<void(boot_time, std::size_t)> written)
    : replica_storage(std::move(log)),
      failed_(std::move(failed)),
      written_(std::move(written)),
      thread_([this] { run(); }) {
}

entry_writer::~entry_writer() {
  {
    std::lock_guard guard{mutex_};
    stopping_ = true;
  }
  work_.notify_one();
  thread_.join();
  std::lock_guard last_write{writing_};
}

void entry_writer::append(std::vector<std::string> records,
                          std::function<void()> done) {
  {
    std::lock_guard guard{mutex_};
    records_ = std::move(records);
    done_ = std::move(done);
  }
  work_.notify_one();
}

// The thread still wakes regularly, to check the space and to compact.
bool entry_writer::is_idle() {
  std::lock_guard guard{mutex_};
  return wakes_soon_ && !stopping_;
}

bool entry_writer::has_records() {
  std::lock_guard guard{mutex_};
  return !records_.empty();
}

void entry_writer::append_here(std::vector<std::string> records,
                               std::function<void()> done) {
  constexpr std::size_t bytes_max = 16u << 10;
  std::unique_lock writing{writing_, std::try_to_lock};
  bool is_written = false;
  if (writing && records.size() == 1 && !records[0].empty()
      && records[0].size() <= bytes_max && is_idle()) {
    auto written = try_append(records[0]);
    is_written = static_cast<bool>(written);
    if (!refused_) // otherwise the thread waits for space
      written_here_ = std::move(written);
  }
  writing = {};
  if (is_written)
    done();
  else
    append(std::move(records), std::move(done));
}

void entry_writer::gather(std::size_t records, std::function<void()> done) {
  {
    std::lock_guard guard{mutex_};
    expected_records_ = records;
  }
  append({}, std::move(done));
}

bool entry_writer::call_soon(std::function<void()> task) {
  std::lock_guard guard{mutex_};
  if (wakes_soon_)
    soon_ = std::move(task);
  return wakes_soon_;
}

void entry_writer::call_within(boot_time delay, std::function<void()> task) {
  {
    std::lock_guard guard{mutex_};
    soon_ = std::move(task);
    auto due = boot_now() + delay;
    if (std::exchange(soon_due_, std::min(due, soon_due_.value_or(due))))
      return;
  }
  work_.notify_one();
}

void entry_writer::request_compaction() {
  {
    std::lock_guard guard{mutex_};
    compaction_requested_ = true;
  }
  work_.notify_one();
}

// The remaining space is reserved for records in flight, the map and
// partitions' saved states.
void entry_writer::check_space() {
  auto now = std::chrono::steady_clock::now();
  if (now < next_check_)
    return;
  next_check_ = now + 100ms;
  auto disk = disk_space_at(events_->directory())
                  .value_or(disk_space{.free = ~std::uint64_t{0}});
  free_ = disk.free;
  tight_ = disk.is_tight();
  bool is_low = disk.free < disk_space::enough_bytes;
  // Only an attempt reveals a quota, and it briefly uses up the remainder.
  if (!events_->starved()) {
    backoff_ = {};
  } else if (disk.free >= disk_space::enough_bytes / 2
             && now >= next_attempt_) {
    backoff_ = std::clamp<boot_time>(2 * backoff_, 100ms, 30s);
    next_attempt_ = now + backoff_;
    events_->request_next_file();
  }
  full_ = refused_ || is_low || events_->starved();
}

disk::result<void> entry_writer::try_append(std::string_view records) {
  auto began = boot_now();
  began_ = began;
  writes_.began(began);
  auto written = events_->append(records);
  writes_.ended();
  auto took = boot_now() - began;
  was_quick_ = written && took < 500us;
  if (written)
    written_(took, records.size());
  refused_ = !written && is_out_of_space(*events_, written.error());
  return written;
}

// Waits for free space. Fails on any other error, or when the writer stops.
disk::result<void>
entry_writer::append_now(const std::vector<std::string>& records) {
  std::string_view all = records.front(); // usually the only part
  if (records.size() > 1) {
    batch_.clear();
    for (auto& part : records)
      batch_ += part;
    all = batch_;
  }
  if (all.empty())
    return {}; // only duplicates or probes arrived
  for (boot_time compaction_time = 100ms;;) {
    auto written = try_append(all);
    if (!refused_)
      return written;
    full_ = true;
    // Only this thread can compact. An attempt may use up the freed space, so
    // compaction runs longer before each retry.
    auto until = boot_now() + compaction_time;
    compaction_time = std::min<boot_time>(2 * compaction_time, 5s);
    disk::result<bool> compacted{true};
    while (compacted && *compacted && boot_now() < until)
      compacted = events_->compact(true, 0);
    if (!compacted && !is_out_of_space(*events_, compacted.error()))
      return compacted.error();
    std::unique_lock guard{mutex_};
    if (work_.wait_for(guard, 200ms, [this] { return stopping_; }))
      return written;
  }
}

void entry_writer::run() {
  name_thread("troupe.log");
  // Owners wait for this thread's acknowledgements, and replace a silent node.
  run_soon(0, time_slice::batch);
  bool is_compacting = true;
  for (;;) {
    std::vector<std::string> records;
    std::function<void()> done;
    bool gathers = false;
    {
      std::unique_lock guard{mutex_};
      auto any = [this] { return stopping_ || done_ || compaction_requested_; };
      wakes_soon_ = boot_now() - began_.load() < 50ms;
      if (!is_compacting) // free space also changes without writes
        work_.wait_for(guard,
                       wakes_soon_ ? 10ms
                       : full_     ? 200ms
                                   : 5000ms,
                       [&] { return any() || soon_due_; });
      if (soon_due_)
        work_.wait_for(guard, *soon_due_ - boot_now(), any);
      wakes_soon_ = false;
      gathers = expected_records_ > 0;
      if (gathers) {
        auto left = began_.load()
                    + batch_interval(std::exchange(expected_records_, 0))
                    - boot_now();
        if (left > 50us) // the timer's resolution
          work_.wait_for(guard, left, [this] { return stopping_; });
      }
      if (stopping_)
        return;
      compaction_requested_ = false;
      soon_due_.reset();
      records.swap(records_);
      done.swap(done_);
      if (auto task = std::exchange(soon_, nullptr); !done)
        done = std::move(task);
    }
    std::lock_guard writing{writing_};
    auto written = written_here_;
    if (written && !records.empty())
      written = append_now(records);
    if (written && done) {
      after_messages::burst frames;
      done();
    }
    if (gathers || (records.empty() && has_records()))
      continue; // write the gathered records first
    check_space();
    auto compacted =
        written ? events_->compact(full_, free_) : disk::result<bool>{false};
    if (written
        && (refused_ =
                !compacted && is_out_of_space(*events_, compacted.error()))) {
      full_ = true;
      compacted = false;
    }
    if (!written || !compacted) {
      std::lock_guard guard{mutex_};
      if (!stopping_)
        failed_(written ? compacted.error() : written.error());
      return;
    }
    is_compacting = *compacted;
  }
}

} // namespace troupe
