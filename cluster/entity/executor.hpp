#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include <troupe/cluster/entity/key_range.hpp>
#include <troupe/cluster/entity/retry_schedule.hpp>
#include <troupe/cluster/entity/transaction.hpp>

namespace troupe::entities {

/// Runs calls, messages and timers on the entities of one partition, and
/// decides whether each is committed, refused, parked or postponed. The `host`
/// has removed duplicates before.
///
/// Invariants: [INV-ENTITY-1], [INV-ENTITY-5], [INV-ENTITY-8] in README.md.
/// Threads:    none of its own; used inside one actor.
class executor {
public:
  executor(const entity_type& type, store& data, host_environment& environment);

  /// Begins an ownership, after the store is loaded.
  void start(epoch owner_epoch, key_range own);
  /// Sets the time for the following functions.
  void set_time(moment now);
  /// Releases large buffers. Results of earlier calls become invalid.
  void trim();

  /// Null if the entity has no such handler for this kind of sender.
  const method* handler_for(item_kind kind, std::string_view type) const;
  /// The result is valid until the next handler runs.
  outcome call(const batch_item& item, const method* to);
  /// Runs or parks a message, and returns its `item_result::pressure`. `trace`
  /// is a packed context.
  std::uint8_t deliver(std::string_view key, std::string_view type,
                       std::string_view payload, std::string_view trace);
  /// Each runs one handler; false if nothing is due.
  bool fire_next_timer();
  bool retry_next_parked();

  /// From now on, timers of other keys are discarded.
  void keys_changed(key_range own);
  /// Numbers an entry, and adds it to the outbox.
  sequence enqueue(outgoing entry);

  void erase(std::string_view key);
  void retry_now(std::string_view key);
  /// A receiver has reported congestion further downstream.
  void slow_down(const destination& to, std::uint8_t pressure);

  sequence last_sent() const { return last_sent_; }
  const retry_schedule& retries() const { return retries_; }

private:
  struct congestion {
    std::uint8_t pressure = 0; // 0: none
    const destination* to = nullptr;
  };
  struct slowdown {
    std::chrono::nanoseconds until;
    std::uint8_t pressure;
  };

  std::optional<load_sample> measure(std::string_view key) const;
  errc run(const method& to, std::string_view payload, std::string_view trace);
  errc run_traced(const method& to, std::string_view payload,
                  std::string_view trace);
  bool run_message(std::string_view type, std::string_view payload,
                   std::string_view trace);
  void count_timer(wall_time due);
  congestion find_congestion() const;
  outcome refuse(errc code, std::string text);

  const entity_type& type_;
  store& data_;
  host_environment& environment_;
  transaction current_;
  std::chrono::nanoseconds steady_{};
  sequence last_sent_;
  key_range own_;
  retry_schedule retries_;
  std::map<destination, slowdown> slowdowns_;
};

/// The error text for a message type that `type` has no public handler for.
std::string explain_unaccepted(const entity_type& type,
                               std::string_view request_type);

} // namespace troupe::entities
