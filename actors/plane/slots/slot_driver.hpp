#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <troupe/actors/plane/node/plane_node.hpp>
#include <troupe/actors/plane/slots/flow_control.hpp>
#include <troupe/actors/plane/slots/refusal_handler.hpp>
#include <troupe/actors/plane/slots/region_table.hpp>

namespace troupe {

struct slot_env;

/// Takes a slot's messages for another node, under the slot's lock.
class slot_sender {
public:
  /// Returns the message if the owner has left and cannot receive it.
  virtual std::optional<envelope> send_message(slot_env& here, node_id owner,
                                               epoch at, envelope&& msg) = 0;

protected:
  ~slot_sender() = default;
};

/// Takes the messages that have reached a slot's intake, likewise.
class slot_receiver {
public:
  virtual void deliver(slot_env& here, envelope&& msg) = 0;
  /// Returns false if the link refuses the frame.
  virtual bool give_back(node_id origin, partition_key key, epoch at,
                         const route& known, const envelope& msg) = 0;

protected:
  ~slot_receiver() = default;
};

/// Owns a node's slots and their limits, and gives ticks to those that wait.
///
/// Threads: any.
class slot_driver {
public:
  explicit slot_driver(plane_node& of) : node(of) {}

  plane_node& node;
  region_table regions;
  flow_control flow{node};
  refusal_handler refusals{node, regions};
  // Set these two before the first message.
  slot_sender* sender = nullptr;
  slot_receiver* receiver = nullptr;

  /// These call `f(slot&, slot_env&)`, and are defined in slot_env.hpp.
  template <class F>
  void with_slot(partition_key key, F f);
  template <class F>
  void each_slot(F f);
  /// Only those that need ticks.
  template <class F>
  void each_active(F f);

  void send_fence(node_id to, frame_kind kind, partition_key key,
                  const fence& f);

  /// A stream was given up, with all that it sent up to that epoch.
  struct lost_stream {
    const slot* at;
    node_id owner;
    troupe::epoch epoch;
  };
  void note_lost(const lost_stream& lost);
  std::vector<lost_stream> take_lost();

  // -- held messages ----------------------------------------------------------

  void tick(boot_time now);
  bool is_idle();
  /// The time at which a router gives up holding the message.
  boot_time hold_deadline(const envelope& message) const;
  /// The slot needs ticks.
  void note_active(region_plane& region, partition_id p);
  void note_held(region_plane& region, partition_id p, slot_env& e);
  void drop_held(region_plane& region, errc why);

private:
  std::mutex mutex_; // guards the rest
  std::set<std::pair<region_plane*, partition_id>> active_;
  std::vector<lost_stream> lost_;
};

} // namespace troupe
