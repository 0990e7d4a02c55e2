#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <troupe/cluster/entity/execution/host_context.hpp>

namespace troupe::entities {

/// Passes over the marks of one lane of a mirror, again and again.
///
/// Invariants: [INV-VIEW-4..5] in ../README.md.
class mark_sweep {
public:
  using time = std::chrono::nanoseconds;

  explicit mark_sweep(mark_lane in) : lane(in) {}

  /// The keys of the next batch, whose rows it appends. They remain the next
  /// ones until `advance`.
  std::vector<std::string> read(host_context& context, const view& mirror,
                                std::string& rows);
  /// The next batch continues after the last one, so no key starves. Returns
  /// whether the sweep has ended.
  bool advance();
  void restart() { from_ = until_ = next_ = {}; }
  bool is_at_start() const { return from_.empty(); }
  bool has_more() const { return !next_.empty(); }

  const mark_lane lane;
  std::size_t rows_max = page_keys_max;
  /// Until the end of this sweep, because a batch has crashed the process.
  bool runs_alone = false;
  unsigned failures = 0; // in a row
  time rests_until{};
  wall_time began{};

private:
  std::string from_;
  std::string until_; // the end of a sweep that needs several batches
  std::string next_;  // the `from_` after the latest batch
};

} // namespace troupe::entities
