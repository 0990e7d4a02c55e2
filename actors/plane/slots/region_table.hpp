#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/actors/plane/endpoint/key_list.hpp>
#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/message/envelope.hpp>
#include <troupe/actors/plane/meters/region_meter.hpp>
#include <troupe/actors/plane/slots/request_table.hpp>
#include <troupe/actors/plane/slots/slot_door.hpp>
#include <troupe/actors/plane/slots/slot_table.hpp>
#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/call/region_api.hpp>
#include <troupe/cluster/handoff/partition_slot.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

class region_gateway;

/// One partition as one node sees it. All members but the door are guarded by
/// `mutex`; while the door is open, `actor` does not change.
struct alignas(64) slot {
  slot_door door;
  // The partition's actor, until its intake is closed.
  caf::strong_actor_ptr actor;
  // Messages enqueued under the lock, minus those that passed the door to
  // earlier actors. Written under the lock; also read inside the door.
  std::atomic<std::uint32_t> put_offset{0};
  small_mutex mutex;
  /// Local senders must wait until half of the actor's backlog is done.
  bool is_crowded = false;
  request_table requests;
  std::uint64_t held_bytes = 0;
  // Only for prefetching without the lock: it may have been destroyed.
  std::atomic<const caf::actor_control_block*> last_actor{nullptr};
  partition_slot<envelope> core;

  open_request* find_request(std::uint64_t number) {
    return requests.find(sequence_of(number));
  }

  /// None if the request has been answered.
  std::optional<open_request> take_request(std::uint64_t number) {
    if (!find_request(number))
      return std::nullopt;
    return requests.take(sequence_of(number));
  }

  /// Fetches all of the slot's cache lines at once. A sender on the fast path
  /// (the door) needs only the first line.
  void prefetch() const { troupe::prefetch(this, sizeof(slot) - 63); }
  /// The same for the lines that a message to another node needs.
  void prefetch_stream() const { troupe::prefetch(this, 4 * 64 - 63); }
  /// These two fetch what the delivery of another node's message needs.
  void prefetch_intake() const {
    troupe::prefetch(this);
    troupe::prefetch(&core.in());
  }
  void prefetch_actor() const {
    if (auto* last = last_actor.load(std::memory_order_relaxed))
      partition_endpoint::prefetch(last);
  }

  /// Counts the local messages in the mailbox, given how many passed the door
  /// and how many the actor has finished. Call under the lock or inside the
  /// door.
  std::uint32_t waiting(std::uint64_t entered, std::uint32_t done) const {
    auto put = static_cast<std::uint32_t>(entered)
               + put_offset.load(std::memory_order_relaxed);
    return static_cast<std::int32_t>(put - done) > 0 ? put - done : 0;
  }
};

/// A region as one node sees it: its partitions' slots.
struct region_plane {
  std::string name;
  std::atomic<std::uint32_t> partitions{0}; // there may be more slots
  std::atomic<std::uint32_t> id{0};         // 0: not in the map yet
  std::atomic<bool> durable{false};
  std::atomic<bool> deleted{false}; // removed from the map, and not recreated
  /// The partition of this process, if each one runs in a standalone process.
  std::atomic<partition_id> only{any_partition};
  static constexpr partition_id any_partition = ~partition_id{0};
  region_meter* meter = nullptr;
  slot_table<slot> slots;
  caf::actor router;
  /// Of an entity region: takes the messages that actors send to the router.
  std::atomic<region_gateway*> gateway{nullptr};
  /// Null unless this node hosts or proxies it as a typed region.
  std::atomic<const calls::region_api*> api{nullptr};
  key_list keys;                   // its source calls the router until it ends
  std::atomic<bool> awaits{false}; // some handler of this node can wait

  bool is_singleton() const {
    auto* declared = api.load(std::memory_order_acquire);
    return declared && declared->is_singleton;
  }
  bool has_entities() const { return gateway || layout().base > 0; }
  /// Handler runs on this node. The mailboxes of entities hold whole batches.
  std::uint64_t calls() const {
    return gateway ? meter->entity_handlers : meter->finished;
  }
  /// Lost batches of entities are resent, so their callers count the errors.
  void count_lost(errc reason, std::uint64_t count) {
    if (!gateway)
      meter->count_errors(reason, count);
  }
  key_layout layout() const {
    auto known = layout_.load(std::memory_order_acquire);
    return known.base > 0
               ? known
               : key_layout{0, partitions.load(std::memory_order_acquire)};
  }
  partition_id partition_for(std::string_view key) const {
    return layout().partition_for(key);
  }
  /// As `region_record::rewound_at`.
  std::atomic<std::uint64_t> rewound_at{0};
  /// Of a region of entities, once the map has it.
  region_growth growth() const {
    std::lock_guard guard{growth_mutex_};
    return growth_;
  }
  /// Rises with each change of `growth`, and is cheaper to read.
  std::uint32_t growth_version() const { return growth_version_; }
  void set_growth(const region_growth& next) {
    std::lock_guard guard{growth_mutex_};
    growth_ = next;
    layout_ = next.layout;
    ++growth_version_;
  }
  route known_route(partition_id p) {
    std::lock_guard guard{slots[p].mutex};
    return slots[p].core.out().known();
  }
  /// None unless the partition runs, as far as this node knows.
  epoch running_epoch(partition_id p) {
    auto known = known_route(p);
    return known.open() ? known.epoch : epoch{};
  }

private:
  std::atomic<key_layout> layout_{};
  std::atomic<std::uint32_t> growth_version_{0};
  mutable std::mutex growth_mutex_;
  region_growth growth_;
};

/// Finds a node's regions and their slots. Neither is ever removed.
///
/// Threads: any.
class region_table {
public:
  region_plane&
  find_or_add(const std::string& name, std::uint32_t partitions,
              const std::function<caf::actor(region_plane&)>& make_router);
  /// Returns true if the number of partitions has changed.
  bool resize(region_plane& region, std::uint32_t partitions,
              bool only_if_deleted);
  void set_id(region_plane& region, region_id id);
  /// Takes `shard_map::deleted_names`.
  void set_deleted_names(const std::vector<std::string>& names);
  /// Also if that happened before this node started.
  bool is_deleted(std::string_view name);

  /// It may be requested before the region is added.
  region_meter& meter_of(const std::string& name);
  region_plane* find(std::string_view name);
  std::vector<region_plane*> all();
  slot* find_slot(partition_key key, region_plane** plane = nullptr);
  slot* find_slot_numbered(std::uint32_t number);

private:
  // Lock-free lookup for the first regions; most nodes have no more.
  std::array<std::atomic<region_plane*>, 64> first_ids_{};
  std::array<std::atomic<region_plane*>, 64> first_made_{};
  std::shared_mutex mutex_; // guards the containers below, not the regions
  std::map<std::string, std::unique_ptr<region_plane>, std::less<>> by_name_;
  std::map<std::uint32_t, region_plane*> by_id_;
  std::map<std::string, region_meter> meters_;
  std::vector<std::string> deleted_names_;
  std::vector<region_plane*> by_slot_; // in order of creation
  // Maps the start of each range of slot numbers to its region. The last range
  // may be empty.
  std::map<std::uint32_t, region_plane*> by_number_;
  std::atomic<std::uint32_t> slots_{0};
};

} // namespace troupe
