#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/actors/plane/message/node_path.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/trace/trace_context.hpp>

namespace troupe {
class message_sender;
struct region_plane;
} // namespace troupe

/// What a partition says before its events are on disk: it waits in the
/// journal, in order.
namespace troupe::replication {

struct held_answer {
  caf::mailbox_element_ptr what;
};

/// An answer to another node as it travels. A small one leaves nothing to be
/// fetched and freed by the thread that lets it out.
class held_bytes {
public:
  held_bytes(caf::strong_actor_ptr asker, caf::message_id request,
             std::string_view payload)
      : to(std::move(asker)), asked(request) {
    if (payload.size() > small_.size())
      large_ = std::string{payload};
    else
      size_ =
          static_cast<std::uint8_t>(payload.copy(small_.data(), small_.size()));
  }
  std::string_view payload() const {
    return large_ ? *large_ : std::string_view{small_.data(), size_};
  }

  caf::strong_actor_ptr to;
  caf::message_id asked;

private:
  rare<std::string> large_;
  std::uint8_t size_ = 0;
  std::array<char, 55> small_{};
};

struct held_message { // to a partition
  message_sender* by; // a process may have several nodes
  region_plane* to;
  partition_id partition;
  bool acted; // see envelope
  caf::mailbox_element_ptr what;
  node_path path;
  trace_context trace{};
};

struct held_word { // to an actor on another node
  caf::strong_actor_ptr to;
  caf::mailbox_element_ptr what;
};

struct held_letter { // to an outlet
  std::function<void(bool may_leave)> send;
};

using held_output = std::variant<held_answer, held_bytes, held_message,
                                 held_word, held_letter, std::function<void()>>;

} // namespace troupe::replication
