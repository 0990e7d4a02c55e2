#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <caf/mailbox_element.hpp>
#include <caf/response_promise.hpp>

#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/actors/plane/node/once_table.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe {

class partition_runtime;

/// A message that `once` covers, from its start until its reply is recorded.
struct open_command {
  std::string_view type;
  std::string key;
  std::string id;
  boot_time period;
  bool is_request = false;
  bool is_of_stream = false; // its sender repeats it after an error
  bool is_in_task = false;
  bool has_waited = false;
  bool has_events = false;
  bool is_recorded = false; // with `outcome_unknown` as its reply
  bool is_closed = false;
  std::vector<caf::response_promise> duplicates{};

  once_table::name name() const { return {type, key, id}; }
};

/// Performs `partition::once`: answers duplicates, and records the IDs and
/// replies of the other messages.
///
/// A handler that waits is recorded twice: with its first events, so that it
/// never starts again, and then with its reply.
///
/// Invariants: [INV-TURN-8] in cluster/turn/README.md.
/// Threads:    the partition's; any thread may report a reply.
class commands {
public:
  using caller_id = const caf::actor_control_block*;
  /// Returns nothing for content of another type.
  using namer =
      std::function<std::optional<std::string>(const caf::type_erased_tuple&)>;

  explicit commands(partition_runtime& self);

  void name(const google::protobuf::Descriptor* type, namer f,
            boot_time period);
  /// The actor is ending.
  void clear();

  // -- the current message ----------------------------------------------------

  /// Returns false if the message must not run, and has been dealt with.
  bool begin(const caf::mailbox_element& x, request_context& request);
  /// Its handler has skipped it.
  void forget(request_context& request);
  /// The handler has returned or thrown, or its task has ended.
  void handler_ended(const std::shared_ptr<open_command>& command,
                     bool has_failed);
  /// Adds a record that is due to the entry that is about to be written.
  void before_commit();
  /// Writes all others. Call it between messages.
  void record_ended();

  // -- replies ----------------------------------------------------------------

  void replied(caller_id caller, caf::message_id request,
               const caf::type_erased_tuple& reply);
  /// The reply will not pass this partition, or there will be none.
  void lost_reply(caller_id caller, caf::message_id request, bool has_failed);

  // -- saved states -----------------------------------------------------------

  void load(const proto::KeptCommand& record);
  /// A `KeptState` that has only the records.
  std::string save() const;

private:
  using command_ptr = std::shared_ptr<open_command>;
  struct command_type {
    const google::protobuf::Descriptor* type;
    namer id_of;
    boot_time period;
  };
  struct ending {
    command_ptr command;
    std::string reply; // encoded
    bool has_failed = false;
    bool is_rejection = false;
  };
  using open_name =
      std::tuple<std::string_view, std::string_view, std::string_view>;

  static open_name name_of(const open_command& x) {
    return {x.type, x.key, x.id};
  }
  bool answers_duplicate(const open_command& next);
  void refuse(const open_command& next);
  caf::message decode(const std::string& reply) const;
  command_ptr take_caller(caller_id caller, caf::message_id request);
  void end(ending next);
  bool close_ended(const command_ptr& which);
  bool is_worth_keeping(const ending& done) const;
  void record(const open_command& command, std::string_view reply);
  void put(const once_table::name& name, std::string_view reply,
           boot_time expires);
  void sweep();

  partition_runtime& self_;
  std::string unknown_reply_;
  std::vector<command_type> types_;
  std::optional<once_table> table_; // until the actor ends
  std::map<open_name, command_ptr> open_;
  /// Records of earlier releases, which have no expiry, in their order.
  std::deque<proto::KeptCommand> undated_;
  bool has_sweep_timer_ = false;

  std::mutex mutex_; // guards the rest
  std::map<std::pair<caller_id, std::uint64_t>, command_ptr> by_caller_;
  std::deque<ending> ended_;
};

} // namespace troupe
