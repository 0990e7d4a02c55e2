#pragma once

#include <cstdint>
#include <string_view>

#include <caf/fwd.hpp>

#include <troupe/cluster/ids.hpp>

namespace troupe {

class address_book;
class plane_node;
class remote_sender;
class slot_driver;

/// Sends responses and one-way messages to the actors behind stand-ins.
///
/// Threads: any.
class remote_replies {
public:
  remote_replies(slot_driver& slots, address_book& addresses);

  /// `region` is that of the responding partition, if one responds.
  void send_response(const remote_sender& to, std::uint64_t request, epoch at,
                     const caf::type_erased_tuple& content,
                     std::string_view region = {});
  /// Returns false if the link's send buffer is full.
  bool send_response(const remote_sender& to, std::uint64_t request, epoch at,
                     std::string_view payload, std::string_view region = {});
  /// Sends a one-way message.
  void send_to_actor(const remote_sender& to, epoch at,
                     const caf::mailbox_element& what);
  /// Takes such a message for an actor of this node, by its sender number.
  void deliver_to_actor(std::uint64_t actor, std::string_view payload,
                        caf::execution_unit* ctx);

private:
  plane_node& node_;
  slot_driver& slots_;
  address_book& addresses_;
};

} // namespace troupe
