// The caller's side of an operator's decision about a transaction. Before an
// abort, it asks the last entity whether the transaction has committed.
#include <functional>
#include <memory>

#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

class decision_procedure {
public:
  explicit decision_procedure(node_port& port) : port_(port) {}

  void start(const std::string& request) {
    if (!request_.ParseFromString(request))
      return port_.finish(
          {errc::malformed_message, {}, "the request is malformed"});
    request_.set_is_trial(!request_.commits());
    send();
  }

private:
  void send() {
    auto node = port_.environment();
    node->submit({.kind = item_kind::control,
                  .region = port_.region(),
                  .key = port_.key(),
                  .type = resolve_hold_type,
                  .payload = request_.SerializeAsString(),
                  .done = [this, node](auto& result) { take_reply(result); }},
                 1);
  }

  // If the last entity cannot answer now, its commit still wins on the way.
  // [INV-TX-12]
  void take_reply(const outcome& result) {
    if (result.code != errc::none
        || !reply_.ParseFromString(std::string{result.bytes})
        || reply_.last_region().empty())
      return port_.finish(result);
    request_.clear_is_trial();
    auto node = port_.environment();
    auto layout = node->layout_of(reply_.last_region());
    if (layout.base == 0
        || !node->owner_of(reply_.last_region(),
                           layout.partition_for(reply_.last_key())))
      return send();
    node->submit(
        {.kind = item_kind::control,
         .region = reply_.last_region(), // lives as long as the completion
         .key = reply_.last_key(),
         .type = has_committed_type,
         .payload = request_.transaction(),
         .timeout = std::chrono::seconds{3},
         .done = [this, node](auto& answer) { take_answer(answer); }},
        1);
  }

  void take_answer(const outcome& answer) {
    if (answer.code != errc::none || answer.bytes.empty())
      return send();
    port_.finish({errc::conflict,
                  {},
                  "the transaction has committed at its last entity, so it "
                  "cannot be aborted: commit it"});
  }

  node_port& port_;
  proto::ResolveHold request_;
  proto::DecisionStored reply_;
};

} // namespace

std::shared_ptr<void> start_decision(procedure_port& port,
                                     std::string_view request) {
  auto run = std::make_shared<decision_procedure>(node_port::of(port));
  run->start(std::string{request});
  return run;
}

} // namespace troupe::entities
