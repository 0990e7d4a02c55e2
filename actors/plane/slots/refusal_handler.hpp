#pragma once

#include <string>

#include <troupe/actors/plane/meters/plane_reports.hpp>
#include <troupe/actors/plane/slots/region_table.hpp>

namespace troupe {

class plane_node;
struct slot_env;

/// Ends the messages that no partition will process: fails their requests, and
/// counts and reports each as a dead letter. For `acted`, see `envelope`.
///
/// Threads: any.
class refusal_handler {
public:
  refusal_handler(plane_node& node, region_table& regions)
      : node_(node), regions_(regions) {}

  /// Before a slot has taken the message. Returns the code that was reported.
  errc refuse(caf::mailbox_element& what, const region_plane& region, errc code,
              std::string detail, bool acted = false);
  errc refuse_key(caf::mailbox_element& what, const region_plane& to,
                  std::size_t bytes);
  void refuse(slot_env& here, envelope& msg, errc code);
  /// For a one-way message to an actor on another node.
  void refuse_to_actor(const caf::mailbox_element& what, errc why);
  void fail_request(const caf::strong_actor_ptr& source, caf::message_id mid,
                    caf::error why, bool acted = false);

  // These report a dead letter, and send no error.
  void dropped(const std::string& region, partition_id p,
               const caf::mailbox_element& what, errc why);
  void drop_unaccepted(dead_letter letter);
  void drop_orphan(const std::string& region, partition_id p,
                   const caf::mailbox_element& what);

private:
  void drop(dead_letter letter);

  plane_node& node_;
  region_table& regions_;
};

/// A dead letter has at most this many bytes of its key.
inline constexpr std::size_t key_shown_max = 256;

} // namespace troupe
