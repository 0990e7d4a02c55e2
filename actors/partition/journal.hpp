#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include <troupe/actors/partition/commit_timer.hpp>
#include <troupe/actors/partition/event_batch.hpp>
#include <troupe/actors/partition/output_buffer.hpp>
#include <troupe/actors/partition/recovery.hpp>
#include <troupe/actors/plane/message/stream_place.hpp>
#include <troupe/actors/replication/log_client.hpp>

namespace troupe::replication {

class replication_driver;

/// Turns each message of a durable partition into one log entry, and takes its
/// snapshots.
///
/// Invariants: [INV-KEEP-4], [INV-KEEP-9] in cluster/README.md.
/// Threads:    the partition's, except for `log_client` and the output.
class journal final : public log_client {
public:
  journal(partition_runtime& self, replication_driver& replication);

  output_buffer output;
  event_batch events;

  // -- starting and stopping --------------------------------------------------

  /// Loads the state and writes the epoch's first entry. A standby keeps its
  /// own state instead, and returns false if that lacks entries.
  bool start(const partition_state& stored);
  /// Returns true if the start's entries are already committed.
  bool end_start() { return output.start_ends_at(last_.index); }
  void begin_epoch() { write({}); }
  void write_last_entries();
  /// The node's store compacts this partition's log, so it saves only for a
  /// repair.
  void leave_snapshots_to_store() { is_in_store_ = true; }
  entry_id last() const { return last_; }
  void forget_hooks();
  bool has_loaded_replica() const {
    return recovery_ && recovery_->has_loaded_replica();
  }
  bool is_settled();
  bool may_release_more() { return output.may_release_more(last_.index); }

  // -- the topic table --------------------------------------------------------

  /// The table that the log has for the next owner; empty: none.
  std::string_view topics() const {
    return topics_ ? topics_->saved : std::string_view{};
  }
  /// Replaces it, in the current message's entry.
  void set_topics(std::string saved);
  /// The same in an entry of its own, at the end of a stop, together with the
  /// last notes. The stop waits only briefly for that entry, whose loss is a
  /// gap.
  void hand_over(std::string saved);

  // -- the current message ----------------------------------------------------

  void record(const std::string& key, const google::protobuf::Message& event);
  void add_note(const proto::KeptEvents& part) {
    events.add_note(part);
    expect_entry();
  }
  bool is_recording() const { return mode_ == mode::recording; }
  /// Throws `overloaded` unless the handler may add so many bytes.
  void check_space(std::size_t bytes) const;
  /// Writes the message's entry, and a snapshot if one is due.
  void commit();
  /// Discards the message's events and output. False: it had no events.
  bool roll_back(const caf::actor_control_block* caller,
                 caf::message_id request);
  bool is_rolled_back() const { return mode_ == mode::rolled_back; }
  bool has_open_entry() const { return output.required() > last_.index; }
  /// So much is uncommitted that no further message may begin.
  bool is_congested() const;
  /// Output from now on waits for the entry that the next commit will write.
  void expect_entry() { output.require(last_.index + 1); }
  /// No disk is too full for a handler's events.
  bool has_space() const;

  /// The entry is not written while the result exists. An outlet holds it until
  /// delivery, so that the message is repeated if its output is lost.
  std::shared_ptr<void> delay_commit();
  void send_before_commit(std::function<void()> send) {
    output.add_early(last_.index, std::move(send));
  }
  bool waits_for_outlet() const { return delayed_count_ > 0; }

  // -- corruption -------------------------------------------------------------

  /// This node's disk cannot restore the partition. This may block.
  bool is_lost() const;
  /// Takes a snapshot now, if it can.
  void replace_log();

private:
  enum class mode : std::uint8_t { loading, recording, saving, rolled_back };
  struct delayed_entry {
    log_record head;
    std::string body;
    std::weak_ptr<void> delay;
  };

  struct logged_topics {
    std::string saved{};
    // Of `hand_over`: its last entry, the entry before its first, and the time
    // until which the stop waits.
    std::uint64_t index = 0;
    std::uint64_t previous = 0;
    boot_time deadline{};
  };

  void committed(std::uint64_t index, caf::execution_unit* context) override;
  void prefetch_for_commit() const override {
    output.prefetch_for_release();
    prefetch(&commit_timer_);
  }
  void request_snapshot() override;
  void load_replica() override;
  void follow(std::string records) override;
  std::size_t backlog() const override { return backlog_; }
  void stop_following() override;

  void write_events(const stream_place* place);
  void write(std::string_view body);
  void count_bytes(std::size_t bytes);
  void write_delayed();
  bool can_snapshot() const;
  bool is_snapshot_due() const;
  void take_snapshot();

  partition_runtime& self_;
  commit_timer commit_timer_;
  replication_driver& replication_;
  std::unique_ptr<recovery> recovery_; // until the start
  rare<logged_topics> topics_;
  std::atomic<std::size_t> backlog_{0};
  entry_id last_;
  bool is_in_store_ = false;
  snapshot_schedule snapshots_;
  mode mode_ = mode::loading;
  bool has_unwritten_places_ = false; // of feed messages without events
  std::uint64_t oldest_uncommitted_ = 0;
  std::uint64_t bytes_after_oldest_ = 0;

  std::shared_ptr<void> delay_; // of the current message
  std::atomic<std::size_t> delayed_count_{0};
  small_mutex delayed_mutex_; // guards the rest
  bool is_writing_delayed_ = false;
  std::list<delayed_entry> delayed_;
};

} // namespace troupe::replication
