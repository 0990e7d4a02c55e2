#pragma once

#include <string_view>

#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>

#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/call/time_limit.hpp>

namespace troupe {

/// An encoded protobuf message for a key. It gets a mailbox element only if it
/// stays on this node or has to wait.
struct typed_message {
  std::string_view key;
  std::string_view type;
  std::string_view bytes;
  caf::strong_actor_ptr sender{};
  caf::message_id id{};
  time_limit limit{};
  ask_chain chain{};
};

} // namespace troupe
