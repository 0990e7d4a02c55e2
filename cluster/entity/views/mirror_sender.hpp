#pragma once

#include <troupe/cluster/entity/views/mirror_run.hpp>

namespace troupe::entities {

/// Runs the mirrors of a partition, obeys the commands for them, and sends rows
/// again once the program knows more of their fields.
///
/// Invariants: [INV-VIEW-9..10] in ../README.md.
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
  /// The same, apart from the regular checks.
  bool is_idle();
  void work();
  bool has_batch(sequence number) const {
    return std::ranges::any_of(
        mirrors_, [&](auto& one) { return one.second.run.number() == number; });
  }
  /// Each takes the end of a batch that has left the window.
  void finished(sequence number, std::string_view result);
  void failed(sequence number, std::string_view error) {
    with_batch(number).run.failed(error);
  }
  /// Returns the number of rows that it has skipped.
  std::uint64_t obey(view& mirror, const proto::ViewCommand& command);

private:
  /// A declared mirror is never removed.
  struct progress {
    view& mirror;
    mirror_run run;
    /// The next partial mark to send again; none: all are as good as can be.
    std::optional<std::string> resend_from{};
  };

  /// Null unless it may send now.
  progress* active(view& mirror);
  progress& with_batch(sequence number);
  const std::vector<std::uint32_t>& known_fields();
  void resend_page(progress& at);
  std::uint64_t skip(view& mirror, const proto::ViewCommand& command);

  host_context& context_;
  store& data_;
  view_table& views_;
  outbox& outbox_;
  text_map<progress> mirrors_; // by id
  std::optional<std::vector<std::uint32_t>> known_fields_;
};

} // namespace troupe::entities
