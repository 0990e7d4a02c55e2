#pragma once

#include <string>

#include <troupe/cluster/entity/objects/object_cache.hpp>
#include <troupe/cluster/entity/objects/object_tasks.hpp>
#include <troupe/cluster/entity/objects/object_troubles.hpp>
#include <troupe/cluster/entity/objects/snapshot_writer.hpp>

namespace troupe::entities {

/// Keeps the objects of one partition equal to their records. It loads them,
/// logs their committed events, and decides when a snapshot replaces those.
///
/// Invariants: [INV-OBJECT-1..5] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class object_keeper {
public:
  using time = std::chrono::nanoseconds;
  using entry = object_cache::entry;

  /// `now` is the monotonic time of the current step.
  object_keeper(store& data, object_table& table, object_factory make,
                object_environment& environment, const time& now)
      : make_object(make),
        tasks(environment, table),
        data_(data),
        table_(table),
        environment_(environment),
        now_(now) {}

  /// Begins an ownership.
  void start();
  /// Forgets the objects that a split has moved.
  void keep_only(key_range own);

  // -- for handlers -----------------------------------------------------------

  /// Whether a handler can have the object at once, or would fail at once.
  /// Otherwise it begins to load it. No transaction may hold the entity.
  bool prepare(std::string_view key);
  /// Where a queue waits after `prepare` has failed.
  std::string line_for(std::string_view key) const;
  bool is_open(std::string_view line) const;

  /// After `prepare`. Throws if the object cannot be read.
  entry& use(std::string_view key);
  /// Adds an `event_list`. If the object is ahead, then by exactly these.
  void commit(std::string_view key, std::string_view events);
  void erase(std::string_view key);
  /// Another object has been stored, or is about to be.
  void forget(std::string_view key);
  /// Logs the committed events. It must precede the end of the log entry, and
  /// any other use of the objects' records.
  void flush();

  /// After `prepare`. Returns whether this program has stored a snapshot since
  /// the first call for the key.
  or_failure<bool> renew(std::string_view key);
  void begin_renewal() { renewals_.clear(); }

  // -- in the background ------------------------------------------------------

  bool has_pages_to_write() const {
    return !writer_.empty() && !awaits_commit_;
  }
  void write_pages();
  /// When the object that is evicted next was used.
  std::optional<time> oldest_use();
  void evict_oldest();
  bool is_idle() const { return cache_.lent().empty() && writer_.empty(); }

  const object_cache& cache() const { return cache_; }
  bool has_news() const { return !troubles_.empty() || !cache_.lent().empty(); }
  object_report report();

  const object_factory make_object;
  object_tasks tasks;

private:
  /// The events of one key that this step has committed and not logged.
  struct unlogged {
    object_head stored;
    event_list events{};
    time spent{};

    std::uint64_t cost() const;
  };

  bool is_large(const object_head& head) const {
    return head.cost() > data_.limits.small_object_bytes;
  }
  void load_aside(std::string_view key);
  entry* returned(const std::string& key, std::uint64_t task);
  void loaded(entry& one);
  void measure(entry& one, std::size_t stored_bytes);
  void log(std::string_view key, const unlogged& one);
  void check_replay(entry& one, const unlogged& open, std::size_t added_bytes);
  bool may_save(const entry& one) const;
  void save(entry& one);
  void save_aside(entry& one);
  bool is_saved(const std::string& key, const or_failure<std::string>& result);
  object_head begin_snapshot(std::string_view key);

  store& data_;
  object_table& table_;
  object_environment& environment_;
  const time& now_;
  object_cache cache_{environment_};
  snapshot_writer writer_{table_};
  bool awaits_commit_ = false; // of the last pages
  object_troubles troubles_;
  std::optional<std::uint32_t> modulus_; // of the last `keep_only`
  text_map<unlogged> unlogged_;
  std::size_t unlogged_bytes_ = 0;
  text_map<std::uint64_t> renewals_; // the numbers at which they began
};

} // namespace troupe::entities
