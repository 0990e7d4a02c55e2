#pragma once

#include <concepts>
#include <string_view>
#include <utility>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/payload/packed_state.hpp>

/// `troupe::stateful_partition<Message>`: a partition whose state is a protobuf
/// message. It has `on_save` and `on_load` already.
template <std::derived_from<google::protobuf::Message> State>
class caf::stateful_actor<State, troupe::partition> : public troupe::partition {
public:
  stateful_actor(actor_config& cfg, troupe::partition_context context)
      : partition(cfg, std::move(context)) {
    save_as_message(state);
  }

  /// Handles may keep the object alive, so its memory is released here.
  void on_exit() override { State{}.Swap(&state); }

  State state;
};
