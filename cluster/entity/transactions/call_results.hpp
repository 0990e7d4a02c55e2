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
  /// `quoted` is an `entity_list`, without the call's own entity.
  void record(const batch_item& call, const outcome& result,
              std::string_view quoted = {});
  /// The reply to a call whose result will be recorded later.
  outcome defer(const batch_item& call);
  void trim() { std::string{}.swap(found_.bytes); }

  /// A poll lists ids of the `reply_table`. It is answered when one has a
  /// result, or after a second, with (id, code, type, bytes) for each result.
  /// An id with the `confirmation_mark` is not awaited.
  void poll(std::uint64_t number, std::string_view ids);
  /// With a modulus of 0, all polls are refused.
  std::vector<watch_table::answer> take_answers(key_range own);
  bool has_polls() const { return !polls_.empty(); }
  bool has_confirmed() const { return !confirmed_.empty(); }
  /// Erases some of the results that polls have confirmed.
  void erase_confirmed();

private:
  struct open_poll {
    time deadline;
    std::string request{};
    std::vector<std::string_view> ids{}; // point into the request
  };

  void reply_to_job(const batch_item& call, const outcome& result,
                    std::string_view quoted);
  outcome ticket_for(const batch_item& call);
  watch_table::answer answer_to(std::uint64_t number, key_range own);
  void close(std::uint64_t number);

  host_context& context_;
  store& data_;
  outbox& outbox_;
  recorded_reply found_;
  std::map<std::uint64_t, open_poll> polls_; // their deadlines ascend too
  std::set<std::pair<std::string_view, std::uint64_t>>
      awaited_; // ids and polls
  std::set<std::uint64_t> unchecked_;
  std::string confirmed_; // ids; if they are lost, their results expire
};

} // namespace troupe::entities
