#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/handoff/kept_state.hpp>
#include <troupe/cluster/keep/outline.hpp>

namespace troupe::keep {

/// What a node's disk has of durable partitions, in rows (keep::row).
///
/// Threads: any.
class row_port {
public:
  virtual ~row_port() = default;

  /// All of them or none, in parts of whole rows. One call at a time, until
  /// `done`, which is called on any thread.
  virtual void write(std::vector<std::string> rows,
                     std::function<void()> done) = 0;
  /// In place of a `write`: so many rows have come of late, and more are likely
  /// to. It may take a moment, so that those share a sync.
  virtual void gather(std::size_t, std::function<void()> done) {
    write({}, std::move(done));
  }
  /// The rest of the partition's state will not be written. Between two writes,
  /// on the thread that calls `done`.
  virtual void give_up_state(partition_key) {}
  /// Those of which it has something.
  virtual std::vector<partition_key> partitions() const = 0;
  virtual row_name last(partition_key key) const = 0;
  virtual outline names(partition_key key) const = 0;
  /// Of its state and the rows behind it.
  virtual std::uint64_t bytes(partition_key key) const = 0;
  /// What a node lacks that has rows with these ends, up to this number. Waits
  /// for the disk. None: it cannot be read.
  virtual std::optional<std::vector<std::string>>
  behind(partition_key key, const std::vector<row_name>& has,
         std::uint64_t upto) const = 0;
  /// Waits for the disk.
  virtual state_on_disk read(partition_key key) const = 0;

  /// It has something of the partition, and knows of no damage to that.
  virtual bool seems_whole(partition_key) const { return false; }
  /// Reads it, and waits for that, only while a file is known to be damaged.
  virtual bool has_lost(partition_key) const { return false; }
  /// A file is, so that more may turn out to be unreadable.
  virtual bool is_damaged() const { return false; }
  /// Some partition cannot be read, or could not a moment ago.
  virtual bool has_unreadable() const { return false; }
  virtual std::vector<lack> unreadable() const { return {}; }
  /// A KeptState for a node that lacks it. Waits for the disk. None: that row
  /// is not here, or cannot be read.
  virtual std::optional<std::string> state_for(const lack&) const {
    return std::nullopt;
  }
  /// What another node had for this one. It is written before long.
  virtual void mend(state_in_pieces) {}
  /// Of those that are not yet.
  virtual std::size_t mend_bytes() const { return 0; }

  /// Runs `f`, which waits for the disk, while others write; one at a time.
  virtual void beside(std::function<void()> f) { f(); }

  /// Little room is left on the disk: no new events are to be recorded here.
  virtual bool is_full() const { return false; }
  /// None is left for the log's next file.
  virtual bool is_starved() const { return false; }
  /// For copies that only relieve other disks.
  virtual bool has_room_to_spare() const { return !is_full(); }

  /// They go as far as an actor of this epoch, so that they count as its state.
  bool reach(partition_key key, epoch at) const {
    return last(key).epoch >= at;
  }
};

} // namespace troupe::keep
