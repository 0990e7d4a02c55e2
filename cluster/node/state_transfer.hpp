#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/chunk_assembler.hpp>
#include <troupe/cluster/handoff/partition_host.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// The states that this node hands over, in pieces. A link holds a window of
/// them, and of each at least one piece: so a long way is used, and other
/// frames still go between them.
///
/// In:      what the host wants sent; answers, of which stale ones do nothing.
/// Threads: none of its own.
class state_sender {
public:
  /// `window_bytes`: of all that is on its way to one node.
  state_sender(std::size_t piece_bytes, std::size_t window_bytes);

  /// The first pieces. What was on its way of this partition goes no further.
  std::vector<proto::State> begin(send_state what);
  /// The pieces that there is room for now that `by` took others. None if the
  /// answer says nothing new.
  std::vector<proto::State> taken(node_id by, const proto::StateTaken& answer);

  /// Lets go of the states for which `over(key, epoch)` holds.
  template <class F>
  void forget_if(F over) {
    std::erase_if(transfers_, [&](auto& kv) {
      return over(kv.first, kv.second.what.epoch);
    });
  }

private:
  struct transfer {
    send_state what;
    std::size_t sent = 0;  // bytes, with the last piece
    std::size_t taken = 0; // of them, as far as the answers say
  };
  bool has_room(const transfer& x) const;
  proto::State next(transfer& x) const;

  std::size_t piece_bytes_;
  std::size_t window_bytes_;
  std::map<partition_key, transfer> transfers_; // until all is taken
};

/// Puts together what a `state_sender` elsewhere sends. Within a session pieces
/// arrive once and in order, and each sender begins anew with the first one: so
/// the end of a session needs no care here.
///
/// Errors:  a piece that does not follow the last one is stale, and ignored.
/// Threads: none of its own.
class state_receiver {
public:
  static constexpr std::uint64_t bytes_max = 1ull << 30;

  /// Whether a correct node could have said it.
  static bool sound(const proto::State& piece);

  /// What to acknowledge, and the state when it is whole. Takes the data.
  struct progress {
    std::uint64_t next = 0; // 0: it is whole
    std::optional<partition_state> whole;
  };
  std::optional<progress> add(node_id from, proto::State& piece);

  /// As a sender's.
  template <class F>
  void forget_if(F over) {
    std::erase_if(arrivals_, [&](auto& kv) {
      return over(kv.first.second, kv.second.epoch);
    });
  }

private:
  struct arrival {
    troupe::epoch epoch;
    chunk_assembler bytes;
  };
  // Two nodes may send the same state: one that does not know yet that the
  // other was asked for it.
  std::map<std::pair<node_id, partition_key>, arrival> arrivals_;
};

} // namespace troupe
