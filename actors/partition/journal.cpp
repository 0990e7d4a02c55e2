#include <troupe/actors/partition/journal.hpp>

#include <algorithm>
#include <climits>
#include <stdexcept>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/cluster/replication/checkpoint.hpp>

namespace troupe::replication {

journal::journal(partition_runtime& self, replication_driver& replication)
    : output(self),
      events(self),
      self_(self),
      replication_(replication),
      recovery_(std::make_unique<recovery>(self)) {
}

void journal::forget_hooks() {
  events.handlers().clear();
}

// -- starting and stopping ----------------------------------------------------

bool journal::start(const partition_state& stored) {
  bool was_standby = has_loaded_replica();
  bool is_reference = stored.present && checkpoint_base(*stored.bytes);
  if (is_reference)
    recovery_->load_reference(replication_.store(), *stored.bytes);
  else if (!was_standby)
    recovery_->load(stored);
  bool matches_log = replication_.log().last(self_.key()) == recovery_->last();
  if (was_standby && !matches_log)
    return false;
  last_ = recovery_->last();
  snapshots_ = recovery_->sizes();
  if (auto saved = recovery_->take_topics(); !saved.empty())
    topics_ = logged_topics{std::move(saved)};
  recovery_.reset();
  if (stored.present && !is_reference && (!matches_log || is_lost()))
    replication_.add_initial_snapshot(self_.key(), last_, stored.bytes);
  // Events from the constructor or `on_load` follow the epoch's empty entry.
  auto required = last_.index + (events.empty() ? 1 : 2);
  output.renumber(required);
  begin_epoch();
  mode_ = mode::recording;
  output.require(required);
  events.apply_from(0);
  return true;
}

// Feed messages without events also count as processed. [INV-FEED-3]
void journal::write_last_entries() {
  write_events(nullptr);
  if (std::exchange(has_unwritten_places_, false))
    for (auto& place : self_.own_feeds().all()) {
      proto::KeptEvents entry;
      troupe::write(place, *entry.mutable_place());
      write(entry.SerializeAsString());
    }
}

bool journal::is_settled() {
  bool gives_up = topics_ && topics_->index == last_.index
                  && self_.plane().now() >= topics_->deadline;
  return output.is_settled(gives_up ? topics_->previous : last_.index);
}

// -- the topic table ----------------------------------------------------------

void journal::set_topics(std::string saved) {
  if (saved == topics())
    return;
  events.add_topics(saved);
  output.require(last_.index + 1);
  if (saved.empty())
    topics_.reset();
  else
    topics_.own().saved = std::move(saved);
}

void journal::hand_over(std::string saved) {
  constexpr std::chrono::seconds patience{2};
  if (replication_.log().is_full())
    saved.clear();
  if (saved == topics() && !events.has_notes())
    return;
  auto previous = last_.index;
  bool is_first = !topics_ || topics_->index != previous;
  set_topics(std::move(saved));
  write_events(nullptr);
  topics_.own().index = last_.index;
  if (!is_first)
    return;
  topics_->previous = previous;
  topics_->deadline = self_.plane().now() + patience;
  self_.mailbox.post_after(patience, partition_control::kind::work_done);
}

// -- as a standby -------------------------------------------------------------

void journal::load_replica() {
  self_.mailbox.post({partition_control::kind::standby_task, [this] {
                        recovery_->load_replica(replication_.store());
                        self_.plane().partitions().report(
                            {partition_report::kind::loaded, self_.key(), {}});
                      }});
}

void journal::follow(std::string records) {
  backlog_ += element_bytes + records.size();
  self_.mailbox.post({partition_control::kind::standby_task,
                      [this, records = std::move(records)]() mutable {
                        backlog_ -= element_bytes + records.size();
                        recovery_->follow(std::move(records));
                      }});
}

void journal::stop_following() {
  self_.mailbox.post({partition_control::kind::standby_task,
                      [this] { self_.life.leave_standby(true); }},
                     caf::message_priority::high);
}

// -- the current message ------------------------------------------------------

void journal::record(const std::string& key,
                     const google::protobuf::Message& event) {
  auto* handler = events.handler_for(event);
  bool is_loading = mode_ == mode::loading;
  bool is_derived = events.handlers().runs();
  if (is_derived && is_loading)
    return; // the log has it, after the event that is being replayed
  if (mode_ == mode::saving)
    throw std::logic_error{"on_save cannot persist: the event would be in the "
                           "state, and behind it"};
  if (!is_loading && handling_now() != &self_)
    self_.report_failure(
        "persist",
        "it was called outside the partition's handlers and hooks, so the "
        "event may be lost: send the partition a message instead");
  if (!has_space() || self_.registered()) [[unlikely]]
    check_space(key.size() + event.ByteSizeLong());
  events.add(key, event);
  output.require(last_.index + 1);
  if (!is_loading && !is_derived) // otherwise later, in the order of a replay
    events.apply(*handler, key, event);
}

bool journal::has_space() const {
  return !replication_.log().is_full()
         && !replication_.has_full_replica(self_.key());
}

// Hooks have a reserve. A failed start would end in quarantine, and a failed
// stop would keep the partition on the full disk.
void journal::check_space(std::size_t bytes) const {
  constexpr std::size_t reserve = 4u << 10;
  bool is_in_hook =
      self_.life.state() <= life_state::starting || self_.life->is_finishing();
  auto refuse = [](const std::string& node) {
    throw refusal_thrown{
        errc::overloaded,
        node + " the partition has too little room on its disk for new events"};
  };
  if (replication_.log().is_full()
      && (!is_in_hook || events.bytes().size() + bytes > reserve))
    refuse("the node of");
  if (!is_in_hook && replication_.has_full_replica(self_.key()))
    refuse("a node that keeps");
  if (!is_in_hook && self_.registered()
      && self_.registered()->outputs.is_full())
    throw refusal_thrown{
        errc::overloaded,
        "too many of the partition's messages wait for outlets"};
}

void journal::commit() {
  if (mode_ == mode::loading) // events of an exit signal wait for the start
    return;
  if (auto* registered = self_.registered()) [[unlikely]]
    registered->timers.before_commit();
  write_events(self_.place());
  if (is_snapshot_due() && can_snapshot())
    take_snapshot();
  if (auto& notify = self_.plane().on_handled) [[unlikely]]
    notify(self_);
}

void journal::write_events(const stream_place* place) {
  if (events.is_torn()) // every replay would throw too
    throw std::logic_error{"on_event has thrown, and its caller went on"};
  // A message that has only notes or output is repeated after an error
  // response.
  bool needs_entry = delay_ || events.has_notes();
  if (events.empty()
      && (!needs_entry || (place && !self_.feeds()->is_done(*place)))) {
    has_unwritten_places_ = has_unwritten_places_ || place;
    if (!needs_entry)
      return;
    place = nullptr;
  }
  if (place) {
    proto::StreamPlace position;
    troupe::write(self_.feeds()->done(*place), position);
    events.add(position);
  }
  events.append_notes();
  write(events.bytes());
  events.clear();
}

bool journal::roll_back(const caf::actor_control_block* caller,
                        caf::message_id request) {
  if (is_rolled_back())
    return true;
  bool has_sent = std::exchange(delay_, nullptr) != nullptr;
  if (events.empty()) {
    if (has_sent)
      output.release_entry_after(last_.index);
    return false;
  }
  events.clear();
  mode_ = mode::rolled_back;
  output.discard_after(last_.index, caller, request);
  if (auto* registered = self_.registered()) {
    registered->timers.rolled_back();
    events.append_notes();
    if (!events.empty())
      write(events.bytes());
    events.clear();
  }
  return true;
}

// -- entries ------------------------------------------------------------------

void journal::write(std::string_view body) {
  log_record entry{log_record::kind::entry, self_.key(), self_.epoch(),
                   last_.index + 1, last_.epoch};
  last_ = {entry.epoch, entry.index};
  count_bytes(body.size());
  if (!body.empty()) // the first entry of an epoch waits for new replicas
    commit_timer_.written(entry.index, self_.region());
  output.require(last_.index);
  if (!delay_ && delayed_count_ == 0) {
    entry.body = body;
    return replication_.append(self_.address(), this, entry);
  }
  {
    std::lock_guard guard{delayed_mutex_};
    delayed_.push_back({entry, std::string{body}, delay_});
    delayed_count_ = delayed_.size();
  }
  delay_.reset();
  write_delayed();
}

void journal::committed(std::uint64_t index, caf::execution_unit* context) {
  commit_timer_.committed(index, self_.region());
  output.commit(index, context);
}

std::shared_ptr<void> journal::delay_commit() {
  // The pointer is weak, because the actor itself may hold the delay.
  if (!delay_)
    delay_ = {this, [actor = caf::weak_actor_ptr{self_.address()}](auto* self) {
                if (auto alive = actor.lock())
                  self->write_delayed();
              }};
  output.require(last_.index + 1);
  return delay_;
}

// After a kill, another actor may already be writing this partition's log.
void journal::write_delayed() {
  std::unique_lock guard{delayed_mutex_};
  if (std::exchange(is_writing_delayed_, true))
    return;
  while (!self_.life.is_killed() && !delayed_.empty()
         && delayed_.front().delay.expired()) {
    auto& next = delayed_.front();
    guard.unlock();
    next.head.body = next.body;
    replication_.append(self_.address(), this, next.head);
    guard.lock();
    delayed_.pop_front();
  }
  is_writing_delayed_ = false;
  delayed_count_ = delayed_.size();
}

// Each partition has its own limit of uncommitted bytes. The node's limit does
// not count replicas that are down, and one-way messages buffer no output.
void journal::count_bytes(std::size_t bytes) {
  if (output.released() >= oldest_uncommitted_) {
    oldest_uncommitted_ = last_.index;
    bytes_after_oldest_ = 0;
  } else {
    bytes_after_oldest_ += std::max(bytes, replication_.uncommitted_bytes_max()
                                               / output_buffer::count_max);
  }
  auto before = snapshots_.snapshot_bytes + snapshots_.entry_bytes;
  snapshots_.entry_bytes += bytes;
  if (auto steps = (before + bytes) >> 28;
      steps > before >> 28 && !can_snapshot())
    self_.report_failure("on_save",
                         "the hook is not set, and the partition has "
                             + std::to_string(steps * 256)
                             + " MiB of events, which every start must replay");
}

bool journal::is_congested() const {
  auto limit = replication_.uncommitted_bytes_max();
  return output.is_full(limit) || replication_.is_congested()
         || (bytes_after_oldest_ >= limit
             && output.released() < oldest_uncommitted_);
}

// -- snapshots ----------------------------------------------------------------

// An actor without a state has only timers, IDs and the like in its log.
bool journal::can_snapshot() const {
  auto& hooks = self_.own_hooks();
  return hooks.save || (!hooks.load && events.handlers().empty());
}

bool journal::is_snapshot_due() const {
  // A snapshot drops unknown fields, so it waits for the newer program's
  // return.
  auto grace = events.has_unknown_fields ? 1u << 20 : 0;
  auto usual = replication_.saves_at_once() ? 0 : snapshots_.threshold();
  return mode_ == mode::recording && (!is_in_store_ || snapshots_.is_requested)
         && snapshots_.is_due(usual + grace, output.released());
}

void journal::take_snapshot() {
  snapshots_.attempted();
  events.has_unknown_fields = false;
  mode_ = mode::saving;
  try {
    proto::KeptState state;
    if (self_.hooks()->save)
      state.set_saved(self_.hooks()->run_save());
    state.set_number(last_.index);
    state.set_epoch(last_.epoch.value);
    if (auto* feeds = self_.feeds())
      for (auto& place : feeds->all())
        troupe::write(place, *state.add_places());
    auto extras = self_.save_extras();
    if (state.ByteSizeLong() + extras.size() > INT_MAX) // protobuf's limit
      throw std::length_error{
          "the snapshot exceeds 2 GiB, so the event log is not compacted"};
    auto bytes =
        std::make_shared<const std::string>(state.SerializeAsString() + extras);
    snapshots_ = {.snapshot_bytes = bytes->size(), .last_index = last_.index};
    output.add([this, bytes, last = last_] {
      TROUPE_ASSERT(last.index <= output.released(),
                    "[INV-KEEP-9] a snapshot has uncommitted entries");
      replication_.add_snapshot(self_.key(), last, bytes);
    });
  } catch (...) {
    self_.report_failure("on_save", error_of(std::current_exception()));
  }
  mode_ = mode::recording;
}

bool journal::is_lost() const {
  return replication_.store().has_lost(self_.key());
}

void journal::request_snapshot() {
  self_.mailbox.post({partition_control::kind::snapshot});
}

// The snapshot gets a new index, because the last snapshot may be the
// unreadable part.
void journal::replace_log() {
  if (!can_snapshot())
    return;
  handling_scope scope{&self_};
  write({});
  snapshots_.is_requested = true;
  commit();
}

} // namespace troupe::replication
