#pragma once

#include <chrono>
#include <list>
#include <memory>
#include <string>

#include <troupe/cluster/entity/objects/object_environment.hpp>
#include <troupe/cluster/hash_index.hpp>

namespace troupe::entities {

/// The objects that one partition has in memory, in the order of their use,
/// with the memory that they take.
class object_cache {
public:
  using time = std::chrono::nanoseconds;

  struct entry {
    std::string key;
    std::shared_ptr<object> value{}; // null while another thread has it
    /// It has applied events that are not committed. [INV-OBJECT-1]
    bool is_ahead = false;
    time time_ahead{};     // that their handlers have taken
    bool is_large = false; // other threads load, save and destroy it
    /// Calls have waited for it, and none has run yet.
    bool is_awaited = false;
    std::uint64_t task = 0; // identifies the work of that thread
    std::size_t bytes = 0;
    time used_at{};
    time measure_at{};
    std::size_t unchecked_bytes = 0; // of events; only in simulations
    std::list<entry>::iterator place{};
  };

  explicit object_cache(object_environment& environment)
      : environment_(environment) {}

  entry* find(std::string_view key) const;
  /// It has no value yet, and the caller sets one or calls `lend`.
  entry& add(std::string_view key);
  void erase(entry& one);
  void erase_if(const std::function<bool(const entry&)>& which);
  void touch(entry& one, time now);

  /// Until `take_back`, the entry is not among the `oldest`.
  void lend(entry& one, time now);
  void take_back(entry& one, std::shared_ptr<object> value, time now);
  const std::list<entry>& lent() const { return lent_; }

  /// Sets the entry's `bytes`, if that is cheap enough.
  void measure(entry& one, std::size_t stored_bytes);
  /// The next to be evicted, if any may be.
  entry* oldest(time now);

  std::size_t size() const { return index_.size(); }
  std::size_t bytes() const { return bytes_; }
  /// With each object limited to `counted_bytes_max`.
  std::size_t counted_bytes() const { return counted_bytes_; }

private:
  void set_bytes(entry& one, std::size_t bytes);

  object_environment& environment_;
  hash_index<entry> index_;
  std::list<entry> by_use_; // the oldest first
  std::list<entry> lent_;
  std::uint64_t last_task_ = 0;
  std::size_t bytes_ = 0;
  std::size_t counted_bytes_ = 0;
};

} // namespace troupe::entities
