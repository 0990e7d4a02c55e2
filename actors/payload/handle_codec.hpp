#pragma once

#include <memory>
#include <string_view>

#include <caf/actor_control_block.hpp>

#include <troupe/actors/payload/error.hpp>
#include <troupe/proto/address.pb.h>

namespace troupe {

/// Translates between one node's actor handles and their addresses.
///
/// Threads: any.
class handle_codec {
public:
  virtual ~handle_codec() = default;

  virtual payload_result<Address>
  encode(const caf::strong_actor_ptr& actor) = 0;
  /// Null if the address is of another cluster, or the node has ended.
  virtual caf::strong_actor_ptr decode(const Address& address) = 0;

  /// A message is decoded by its receiver, who knows only its actor system. So
  /// each codec is listed under its system for as long as it exists.
  static void add(const caf::actor_system& system,
                  const std::shared_ptr<handle_codec>& codec);
  static caf::strong_actor_ptr decode_in(const caf::actor_system& system,
                                         const Address& address);
};

} // namespace troupe
