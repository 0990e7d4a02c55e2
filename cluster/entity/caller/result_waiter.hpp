#pragma once

#include <map>
#include <string>
#include <vector>

#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/format/deferral.hpp>

namespace troupe::entities {

/// Polls for the results of a node's deferred calls. Calls that were deferred
/// together share a poll.
///
/// Threads: that of the environment's callbacks.
class result_waiter {
public:
  using time = std::chrono::nanoseconds;

  /// A client may lose the result, and ask for it again. That of the node's own
  /// call is confirmed, and then erased unless it has an idempotency key.
  enum class asker { node, client };

  explicit result_waiter(procedure_environment& node) : node_(node) {}

  /// `region` has static storage. `done` gets the result, or `outcome_unknown`.
  /// Nothing is sent before `flush`.
  void add(std::string_view region, std::string_view key,
           std::string_view ticket_text, time deadline, completion done,
           asker from);
  void flush();

  /// For clients that know no deferred results: replaces those in the reply to
  /// a batch. `done` gets the new reply, or an error after which the client
  /// resends.
  void complete_reply(std::string_view region, std::string_view batch,
                      std::string_view reply, time deadline, completion done);

private:
  struct waiting_call {
    std::string_view region;
    std::string id;
    time deadline;
    completion done;
    bool is_confirmed;
  };
  using target = std::pair<std::string_view, partition_id>;
  using numbers = std::vector<std::uint64_t>;

  target target_of(const waiting_call& call);
  void poll(const target& to, numbers calls);
  void confirm(const waiting_call& call);
  void send_confirmations();
  void answered(const numbers& calls, const outcome& answer);
  void tick();

  procedure_environment& node_;
  std::map<std::uint64_t, waiting_call> calls_;
  numbers unsent_;
  numbers failed_; // they are sent again with the next tick
  std::uint64_t last_number_ = 0;
  /// They leave with the next poll, or after a second.
  std::map<target, std::string> confirmations_;
  bool is_ticking_ = false;
  bool has_confirmation_timer_ = false;
};

} // namespace troupe::entities
