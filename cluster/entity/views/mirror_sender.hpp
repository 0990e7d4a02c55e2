#pragma once

#include <array>
#include <chrono>
#include <string>

#include <troupe/cluster/entity/execution/outbox.hpp>

namespace troupe::entities {

/// Turns the marks of a partition's mirrors into batches. A batch is an effect
/// that exists only in memory; its marks stay until it has succeeded.
///
/// A batch that fails is halved, until one key fails alone. That key moves to a
/// lane of its own, so a row that the destination refuses holds up no other.
///
/// Invariants: [INV-VIEW-4..6] in ../README.md.
class mirror_sender {
public:
  using time = std::chrono::nanoseconds;

  mirror_sender(host_context& context, outbox& sender)
      : context_(context),
        data_(context.data),
        views_(data_.views()),
        outbox_(sender) {}

  /// The maximum: no mirror has work, or each waits for a result.
  time time_to_work();
  void work();
  bool has_batch(sequence number) const {
    return std::ranges::any_of(
        mirrors_, [&](auto& one) { return one.second.number == number; });
  }
  /// Takes the result of a batch that has left the window.
  void finished(sequence number, std::optional<std::string_view> error);

private:
  /// Sweeps over the marks of one `mark_lane`, again and again.
  struct lane {
    std::string from;  // empty between sweeps
    std::string until; // the end of a sweep that needs several batches
    wall_time sweep_began{};
    std::size_t rows_max = page_keys_max;
    unsigned failures = 0; // in a row
    time rests_until{};
  };
  struct progress {
    std::array<lane, 2> lanes;
    bool may_have_failed_keys = true;
    // Of the latest batch.
    sequence number;
    mark_lane in = changed_keys;
    std::size_t rows = 0;
    std::string first_key;
    std::string next; // the `from` after it
  };

  time time_to_send(const view& mirror);
  void send_batch(view& mirror, progress& at);
  std::string read_rows(view& mirror, progress& at);
  void failed(view& mirror, progress& at, std::string_view error);
  void advance(view& mirror, progress& at);

  host_context& context_;
  store& data_;
  view_table& views_;
  outbox& outbox_;
  text_map<progress> mirrors_; // by id
};

} // namespace troupe::entities
