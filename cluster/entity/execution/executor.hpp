#pragma once

#include <troupe/cluster/entity/execution/backpressure.hpp>
#include <troupe/cluster/entity/execution/change_set.hpp>
#include <troupe/cluster/entity/execution/outbox.hpp>

namespace troupe::entities {

/// Runs handlers on the entities of one partition, and decides whether each is
/// committed. The `host` has removed duplicates before.
///
/// Invariants: [INV-ENTITY-1], [INV-ENTITY-16] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class executor {
public:
  /// The result of a handler that has no caller.
  struct verdict {
    enum { may_commit, failed, must_wait } is = may_commit;
    std::string detail{}; // the error, or what it must wait for
  };

  executor(host_context& context, outbox& sender, backpressure& limiter)
      : context_(context),
        data_(context.data),
        environment_(context.environment),
        type_(context.type),
        outbox_(sender),
        limiter_(limiter),
        current_(context) {}

  /// Releases large buffers. Results of earlier calls become invalid.
  void trim();

  /// Null if the entity has no such handler for this kind of sender.
  const method* handler_for(item_kind kind, std::string_view type) const;
  /// The result is valid until the next handler runs.
  outcome call(const batch_item& item, const method* to);
  void erase(std::string_view key);
  /// Runs a transaction's `step_call` list, which is the item's payload, and
  /// appends the replies. After a success, the caller commits or saves the
  /// output.
  outcome run_step(const batch_item& step, std::string& replies);
  std::string save_output() const { return current_.save(); }
  void commit_saved(std::string_view key, std::string_view output);

  /// Begins the changes for one of the following two.
  turn& begin(std::string_view key);
  /// The changes belong to this firing of a timer.
  void set_firing(std::string_view firing) { firing_ = firing; }
  verdict run_message(const batch_item& message, std::size_t inbox_bytes);
  verdict run_timer(const timer& fired);
  void commit();

private:
  std::optional<load_sample> measure(std::string_view key,
                                     std::string_view type) const;
  errc run(const method& to, std::string_view payload, std::string_view trace);
  errc run_traced(const method& to, std::string_view payload,
                  std::string_view trace);
  bool run_one_way(const batch_item& message);
  outcome judge(const batch_item& item, errc code, std::string_view debtor);
  bool keeps(const backpressure::excess& output, std::string_view type);
  outcome refuse(errc code, std::string text);

  host_context& context_;
  store& data_;
  host_environment& environment_;
  const entity_type& type_;
  outbox& outbox_;
  backpressure& limiter_;
  change_set current_;
  std::string firing_; // empty unless a timer has caused the changes
};

/// The error text for a message type that `type` has no public handler for.
std::string explain_unaccepted(const entity_type& type,
                               std::string_view request_type);

} // namespace troupe::entities
