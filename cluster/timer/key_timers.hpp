#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <boost/intrusive/set.hpp>

#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/hash_index.hpp>

namespace troupe {

/// A timer as it is set, logged and saved. It does not own its texts.
struct key_timer {
  using time = std::chrono::sys_time<std::chrono::milliseconds>;

  std::string_view key;
  std::string_view name;
  std::string_view type{}; // of its message; empty: the timer has ended
  std::string_view data{};
  time due{};
  std::chrono::milliseconds period{0}; // 0: it fires once
  std::uint32_t failures = 0;          // of its handler, in a row
};

/// The timers of one partition actor, by key and name. A due timer is *taken*,
/// and stays in the table until its handler's work counts.
///
/// In:         changes, and the cluster time as `now`.
/// Out:        tickets of due timers; each change, for the log.
/// Invariants: [INV-TIMER-1..3], [INV-TIMER-5] in README.md.
/// Threads:    none of its own; used inside one actor.
class key_timers {
public:
  using time = key_timer::time;
  using visitor = std::function<void(const key_timer&)>;
  /// Names one firing. It is void once its timer is replaced or has ended.
  using ticket = std::uint64_t;

  key_timers() = default;
  key_timers(const key_timers&) = delete;
  key_timers& operator=(const key_timers&) = delete;
  ~key_timers();

  /// Gets each change that `load` must repeat.
  visitor on_change = [](const key_timer&) {};

  std::size_t size() const { return all_.size(); }
  /// Those that have failed three times in a row.
  std::size_t failing() const { return failing_; }
  std::optional<key_timer> find(std::string_view key,
                                std::string_view name) const;
  /// Sets or replaces the timer, or cancels it if it has no type.
  void set(const key_timer& next, time now);
  /// The same without `on_change`.
  void load(const key_timer& next, time now);
  /// Visits the timers in the order in which they fire.
  void each(const visitor& visit) const;

  // -- firing -----------------------------------------------------------------

  std::optional<time> next_due() const;
  /// Keys take turns, and each key's timers keep their order. The ticket may be
  /// void already.
  std::optional<ticket> take_due(time now);
  std::optional<key_timer> find(ticket which) const;
  /// The firing counts: the timer ends, or its next period begins. A second
  /// call has no effect.
  void consume(ticket which, time now);
  /// Unless the firing counts, it is repeated after a growing pause.
  void fail(ticket which, time now);
  /// The timer can be taken again.
  void release(ticket which);
  /// After the time has gone back, no repeating timer is more than a period
  /// away.
  void limit_periods(time now);

private:
  /// The key, the name and the message follow in the same allocation.
  struct entry
      : boost::intrusive::set_base_hook<boost::intrusive::optimize_size<true>> {
    const std::string* type = nullptr;
    time due{};
    time fires{}; // later than `due` after a failure
    std::chrono::milliseconds period{0};
    ticket taken = 0;
    std::uint32_t key_bytes = 0;
    std::uint32_t data_bytes = 0;
    std::uint16_t name_bytes = 0;
    std::uint8_t failures = 0;
    bool is_consumed = false;

    static entry& make(const key_timer& from);
    static void destroy(entry* one);
    key_timer view() const;
  };
  struct by_time {
    bool operator()(const entry& x, const entry& y) const {
      return x.fires < y.fires;
    }
  };

  entry* taken_by(ticket which) const;
  entry* named(std::size_t hash, std::string_view key,
               std::string_view name) const;
  void erase(std::size_t hash, entry& one);
  void schedule(entry& one);
  void set_failures(entry& one, std::uint32_t count);
  std::optional<ticket> take_of_quiet_key(time now);

  std::set<std::string, std::less<>> types_;
  hash_index<entry> all_;
  // Each timer is in one of these two. [INV-TIMER-1]
  boost::intrusive::multiset<entry, boost::intrusive::compare<by_time>>
      waiting_;
  std::map<ticket, entry*> taken_;
  ticket last_ticket_ = 0;
  std::size_t failing_ = 0;

  // A key is busy if it has had a turn since no timer was due.
  std::array<std::uint32_t, 64> recent_keys_{}; // their hashes
  std::map<std::string, fifo<ticket>, std::less<>> busy_keys_;
  std::string last_busy_key_;
  bool is_busy_keys_turn_ = false;
};

} // namespace troupe
