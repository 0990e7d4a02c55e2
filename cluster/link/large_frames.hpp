#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include <troupe/cluster/link/pieces.hpp>

namespace troupe::link {

/// Whether a frame leaves in pieces, with other frames between them.
inline bool is_large(const outgoing_frame& x) {
  return x.size > piece_payload_max && x.how != frame_class::control;
}

/// Large frames that have not left, and the small ones behind them: those that
/// have the order of one.
///
/// In:  frames of the data lane.
/// Out: their pieces, one large frame after another, since a receiver puts one
///      together at a time; each order has its turn.
class large_frames {
public:
  /// The pieces of a large frame, in a chunk of its own.
  static chunk_ptr lay_out(const outgoing_frame& x);

  void add(frame_order order, chunk_ptr laid_out);

  /// Takes a small frame if it has to wait.
  bool add_behind(const outgoing_frame& x);

  /// Moves the next piece to the end of `to`, where `last` is the last number,
  /// and with the end of a large frame all small ones behind it. False: there
  /// is nothing.
  bool feed(run_queue& to, std::uint64_t& last);

  bool has(frame_order order) const { return waiting_.contains(order); }
  bool empty() const { return waiting_.empty(); }
  void clear();

  /// Calls `f(run)` for what waits.
  template <class F>
  void each(F f) const {
    for (auto& [order, runs] : waiting_)
      for (auto& x : runs)
        f(x);
  }

private:
  std::map<frame_order, run_queue> waiting_;
  std::deque<frame_order> turns_; // all of them, the one that goes on first
  std::size_t turn_bytes_ = 0;
};

} // namespace troupe::link
