#pragma once

#include <memory>
#include <optional>

#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/cluster/entity/host/host.hpp>

namespace troupe::entities {

/// Connects a host's outbox to the node's channels and effects, for one
/// ownership.
///
/// Threads: none of its own; used inside the partition's actor.
class outbox_driver {
public:
  outbox_driver(host& of, entity_runtime& runtime, outbox_link_ptr link);
  outbox_driver(const outbox_driver&) = delete;
  outbox_driver& operator=(const outbox_driver&) = delete;
  ~outbox_driver() { link_->close(); }

  outbox_link& link() { return *link_; }

  void take_acknowledgements();
  /// Delivers results of effects until the step's time is spent.
  void take_results();
  bool has_results() {
    return !host_.data().window().empty() && link_->has_results();
  }

  /// Ends a step. If it has added entries to the outbox, returns the argument
  /// with which to call `release` after the commit.
  std::optional<sequence> end_step();
  void release(sequence last) {
    runtime_.dispatch(link_, host_.sender().release(last));
  }

private:
  void publish();

  host& host_;
  entity_runtime& runtime_;
  const outbox_link_ptr link_;
  sequence announced_;                            // by `end_step`
  std::uint64_t pauses_version_ = 0;              // that the link has
  std::shared_ptr<const survey_result> findings_; // likewise
};

} // namespace troupe::entities
