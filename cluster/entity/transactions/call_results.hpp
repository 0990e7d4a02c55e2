#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/entity/execution/outbox.hpp>
#include <troupe/cluster/entity/format/deferral.hpp>

namespace troupe::entities {

/// Records the results of calls that have an idempotency key or were deferred,
/// and answers the polls for the latter. A job gets its result as a message.
///
/// Invariants: [INV-TX-6] in ../README.md.
class call_results {
public:
  using time = std::chrono::nanoseconds;

  call_results(host_context& context, outbox& sender)
      : context_(context), data_(context.data), outbox_(sender) {}

  // A returned outcome is valid until the next function is called.

  /// The result of an earlier call with this idempotency key, if there was one.
  std::optional<outcome> find(batch_item call);
  /// The refusal, if the entity may record no further result.
  std::optional<outcome> check_quota(const batch_item& call) const;
  void record(const batch_item& call, const outcome& result);
  /// The reply to a call whose result will be recorded later.
  outcome defer(const batch_item& call);
  void trim() { std::string{}.swap(found_.bytes); }

  /// A poll lists ids of the `reply_table`. It is answered when one has a
  /// result, or after a second, with (id, code, type, bytes) for each result.
  void poll(std::uint64_t number, std::string_view ids);
  /// With a modulus of 0, all polls are refused.
  std::vector<watch_table::answer> take_answers(key_range own);
  bool has_polls() const { return !polls_.empty(); }

private:
  struct open_poll {
    time deadline;
    std::vector<std::string> ids{};
  };

  void reply_to_job(const batch_item& call, const outcome& result);
  outcome ticket_for(const batch_item& call);
  watch_table::answer answer_to(std::uint64_t number, key_range own);
  void close(std::uint64_t number);

  host_context& context_;
  store& data_;
  outbox& outbox_;
  recorded_reply found_;
  std::map<std::uint64_t, open_poll> polls_; // their deadlines ascend too
  std::set<std::pair<std::string, std::uint64_t>> awaited_; // ids and polls
  std::set<std::uint64_t> unchecked_;
};

} // namespace troupe::entities
