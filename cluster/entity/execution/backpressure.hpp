#pragma once

#include <vector>

#include <troupe/cluster/entity/execution/host_context.hpp>

namespace troupe::entities {

/// Knows which backlogs are too long, here and at the receivers of this
/// partition's messages, and which keys feed them.
///
/// A receiver reports its pressure with each acknowledgement. The sender marks
/// that key, and probes it until the pressure has gone. A key that passes
/// messages on reports one level less, so pressure spreads only as far as
/// necessary, and dies out in a cycle.
///
/// If ever new keys add to a partition's backlog, the message type is marked.
///
/// Backlogs are named by texts, which are stored in the names of lines.
///
/// Invariants: [INV-ENTITY-8], [INV-ENTITY-16] in ../README.md.
class backpressure {
public:
  using time = std::chrono::nanoseconds;

  /// The part of a handler's output that adds to over-long backlogs.
  struct excess {
    std::size_t count = 0;
    std::size_t bytes = 0;
    std::string backlog{}; // the longest
  };

  explicit backpressure(host_context& context)
      : context_(context), data_(context.data) {}

  /// `is_new_work`: the handler is that of a call or timer.
  excess check(std::string_view sender, const std::vector<outgoing>& sends,
               bool is_new_work);
  pressure of_backlog(std::string_view backlog);
  /// For the senders of such messages.
  pressure of_message(std::string_view key, std::string_view type);
  void set_feeder(std::string_view key, std::string_view type,
                  const std::string& backlog);
  /// A message of this type has gone to an inbox.
  void queued(std::string_view type);

  /// What a message with this output must wait for; empty: it may commit.
  std::string throttle(const excess& output, std::size_t inbox_bytes);
  time time_to_pass(std::string_view throttled);

  /// Output that was kept despite its excess. It limits the rate of its key and
  /// message type to that of slowed messages.
  struct debt {
    std::string backlog;
    time paid_at{};
  };
  void charge(std::string_view key, std::string_view type,
              const excess& output);
  /// Null if such a handler may run.
  const debt* debt_of(std::string_view key, std::string_view type) {
    return debts_.empty() ? nullptr : find_debt(key, type);
  }
  /// What a message must wait for until the debt is paid.
  std::string throttle(const debt& unpaid);

  void reported(const outgoing& entry, pressure found);
  /// Also forgets the marks if none has been needed for a while.
  std::vector<outgoing_ptr> take_probes();
  bool has_marks() const { return !marks_.empty(); }
  /// The probes on their way are lost.
  void forget_marks() { marks_.clear(); }

  static constexpr std::chrono::milliseconds probe_interval{500};

private:
  struct mark {
    pressure found;
    outgoing_ptr probe;
    time probe_at{}; // the maximum: it is on its way
  };

  bool is_calm();
  time pause_after(const excess& output);
  const debt* find_debt(std::string_view key, std::string_view type);
  pressure of_queue(const queue& one);
  std::size_t target_limit() const;
  pressure of_target(const queue_id& like, std::size_t bytes,
                     std::size_t limit) const;

  host_context& context_;
  store& data_;
  text_map<mark> marks_; // by backlog
  time marks_used_at_{};
  text_map<std::string> feeders_;       // by key: the backlog
  text_map<std::string> feeding_types_; // likewise, if a whole partition has it
  text_map<time> passes_at_;            // by backlog
  text_map<debt> debts_;                // by key and type
};

} // namespace troupe::entities
