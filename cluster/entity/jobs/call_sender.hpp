#pragma once

#include <map>
#include <optional>

#include <troupe/cluster/entity/transactions/step_sender.hpp>

namespace troupe::entities {

/// Puts the calls of jobs into the outbox window, from which no command can
/// recall them. So a call enters only if it can leave at once.
///
/// A call to an entity becomes a message, and an open call of the journal. Any
/// other becomes a `node_request`, whose payload is not stored.
///
/// Invariants: [INV-JOB-1], [INV-JOB-3] in ../README.md.
class call_sender {
public:
  using time = std::chrono::nanoseconds;

  /// Why a call has not left.
  struct obstacle {
    destination waits_for{}; // unless it has an error
    failure error{};
    bool is_hopeless = false;
    bool is_outage = false; // the wait may be long
  };

  call_sender(host_context& context, outbox& sender, step_sender& steps)
      : context_(context),
        data_(context.data),
        outbox_(sender),
        steps_(steps) {}

  /// The job has waited in the line for `turn`, if that is not null.
  std::optional<obstacle> send(job_state& job, call_id id, const call& request,
                               const destination* turn);
  std::optional<obstacle> probe(const job_state& job, const open_call& call,
                                const destination* turn);

  /// Until the line for this destination should be looked at again; zero: it is
  /// open.
  time time_to_open(const destination& to) const;
  /// Whether the jobs of this key may use their turn in that line.
  bool has_room(const destination& to, std::string_view key) {
    return data_.window().has_room(to, flow_of(key));
  }
  /// An operator has paused the effect itself.
  bool is_paused(const destination& to, std::string_view key) const {
    return to.kind == target_kind::effect
           && data_.pauses().stops(queue_kind::external, key, to.name);
  }

  /// The requests of a job that are in the window.
  using request_list = std::map<call_id, sequence>;
  const request_list& requests_of(const job_name& job) const;
  /// Null if the entry has gone, or is no `node_request`.
  outgoing_ptr take_request(sequence number);
  void withdraw_requests(const job_name& job);
  /// Forgets those that a split has withdrawn.
  void forget_foreign_requests();

private:
  std::optional<obstacle> check_receiver(const destination& to) const;
  std::optional<obstacle> check_room(const destination& to,
                                     std::string_view key,
                                     const destination* turn);
  std::optional<obstacle> check_entity(std::string_view region,
                                       std::string_view key) const {
    return check_receiver(outbox_.destination_of(region, key));
  }
  void post(const job_state& job, const open_call& call, batch_item item,
            const trace_context& trace);
  std::optional<obstacle> send_to_node(job_state& job, call_id id,
                                       const call& request,
                                       const destination* turn);

  host_context& context_;
  store& data_;
  outbox& outbox_;
  step_sender& steps_;
  std::map<job_name, request_list> requests_;
};

} // namespace troupe::entities
