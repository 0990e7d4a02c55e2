#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/actor.hpp>

#include <troupe/cluster/handoff/partition_host.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/raft/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

class node_core;
struct departing;

/// A message of a partition here whose handler has not returned.
struct hanging_handler {
  std::string region;
  partition_id partition = 0;
  boot_time lasted{0};         // so far
  bool is_constructor = false; // for which all starts here wait
  std::string key{};

  friend bool operator==(const hanging_handler&,
                         const hanging_handler&) = default;
};

/// What the coordinator tells the process around it. Each call returns at once.
///
/// Threads: called on the coordinator's.
class coordinator_ports {
public:
  virtual ~coordinator_ports() = default;

  /// Each tick, and by how much it was late.
  virtual void ticked(const node_core& core, boot_time late) = 0;
  /// `ticked` need not be on time.
  virtual bool rests() { return true; }
  /// Calls `facts().memory`, if the process has a limit.
  virtual void measure_memory(node_core&) {}
  /// For so long, with one tick or frame.
  virtual void was_busy(boot_time) {}
  virtual void region_changed(const region_record& region) = 0;
  virtual void region_deleted(region_id) {}
  virtual void partition_changed(const region_record& region,
                                 partition_id p) = 0;
  /// The nodes of the map.
  virtual void nodes_changed(const node_core& core) = 0;
  virtual void happened(const proto::Event& event) = 0;
  /// While this node did not follow the log.
  virtual void had_happened(const proto::Event& /*event*/) {}
  /// The node has caught up from a snapshot, past this many events.
  virtual void missed_events(std::uint64_t /*count*/,
                             std::uint64_t /*last_seq*/) {}
  virtual void command_done(const proto::CommandReply& reply) = 0;
  virtual void stop_process(const failure& why) = 0;
  /// It has failed, and ends. These partitions are about to.
  virtual void has_killed(std::vector<caf::actor>) {}
  /// It takes longer than anybody waits for it: told once, and once more when
  /// it is over.
  virtual void handler_hangs(const hanging_handler&, bool /*still*/) {}
  /// How far it is with an end in order.
  virtual void goes_on_leaving(const departing& what) = 0;
};

} // namespace troupe
