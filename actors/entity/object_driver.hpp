#pragma once

#include <map>
#include <memory>
#include <vector>

#include <troupe/actors/entity/object_budget.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/cluster/entity/objects/object_keeper.hpp>

namespace troupe {
class data_plane;
} // namespace troupe

namespace troupe::entities {

class entity_runtime;

/// Gives the objects of one partition the node's threads and memory.
///
/// Threads: none of its own; used inside the actor `self`.
class object_driver final : public object_environment {
public:
  /// The actor gets it with a ticket, which it passes to `finish` in a step.
  using done_atom = caf::atom_constant<caf::atom("object")>;

  /// `stored` is none unless the region is durable.
  object_driver(partition& self, const entity_type& type,
                std::optional<partition_key> stored, entity_runtime& runtime,
                data_plane& plane);

  void finish(std::uint64_t ticket);
  /// After the writes of each step. Returns when it should run again.
  std::optional<std::chrono::nanoseconds> end_step(object_keeper& objects);

  void run_aside(std::size_t bytes, std::function<void()> work,
                 std::function<void()> done) override;
  void after_commit(std::function<void()> done) override;
  std::unique_ptr<record_source> open_records() override;
  bool is_blocked() override;
  std::chrono::nanoseconds read_clock() override;

private:
  partition& self_;
  const std::optional<partition_key> stored_;
  entity_runtime& runtime_;
  data_plane& plane_;
  const std::size_t limit_;
  /// Work that has not begun when this ends is dropped.
  const std::shared_ptr<const std::function<void(std::uint64_t)>> notify_;
  object_budget::account account_;
  std::map<std::uint64_t, std::function<void()>> waiting_; // by ticket
  std::vector<std::uint64_t> after_commit_;
  std::uint64_t last_ticket_ = 0;
};

} // namespace troupe::entities
