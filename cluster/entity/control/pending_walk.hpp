#pragma once

#include <troupe/cluster/entity/execution/inbox_runner.hpp>
#include <troupe/cluster/entity/format/pending_report.hpp>

namespace troupe::entities {

/// Counts or drops one page of the pending work that an operator has selected.
class pending_walk {
public:
  pending_walk(host_context& context, inbox_runner& inboxes, outbox& sender,
               const proto::PendingCommand& command)
      : context_(context),
        data_(context.data),
        inboxes_(inboxes),
        outbox_(sender),
        filter_(command.filter()),
        drops_(command.action() == proto::PendingCommand::ACTION_DROP),
        left_(16 * data_.limits.page_records) {}

  /// `from` is empty or the `next` of the previous page.
  proto::EntityPage run(std::string_view from);

private:
  /// Counts an item if it is selected, and returns whether to drop it.
  bool take(queue_kind kind, std::string_view key, const std::string& type,
            std::size_t bytes, wall_time since);
  void spend(std::size_t bytes);
  void walk_window();
  void walk_queues(std::string id, item_position at);
  bool walk_items(queue& in, item_position& at);
  void walk_timers(const std::string& from);

  host_context& context_;
  store& data_;
  inbox_runner& inboxes_;
  outbox& outbox_;
  const proto::PendingFilter& filter_;
  const bool drops_;
  std::size_t left_; // records; large ones count several times
  proto::EntityPage page_;
};

} // namespace troupe::entities
