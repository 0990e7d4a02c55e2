#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <troupe/cluster/link/function_ref.hpp>
#include <troupe/cluster/link/large_frames.hpp>
#include <troupe/cluster/link/settings.hpp>
#include <troupe/cluster/link/sums.hpp>

namespace troupe::link {

/// Bytes for one gathered write, and what keeps them alive.
struct batch {
  batch() = default;
  batch(const batch&) = delete;
  batch& operator=(const batch&) = delete;

  void clear();
  bool empty() const { return slices.empty(); }

  std::vector<std::string_view> slices;
  std::vector<chunk_ptr> chunks;
  std::array<char, 2 * header_bytes> head{}; // an ack, a ping
  std::vector<block_head> sums;
  std::size_t bytes = 0; // of pieces
};

/// How much may wait for its peer in a link behind a frame of the data lane: so
/// much of messages, in bytes, as much again of answers, all that is reserved.
/// What waits of that, such as the states of a move, takes no room of answers.
std::size_t room_for(frame_class how, std::size_t messages_bytes_max,
                     std::size_t reserved_bytes = 0);

/// The sending half of a session: frames that wait to be written, and those of
/// the data lane until the peer has acknowledged them.
///
/// In:     frames; acknowledgements; connections that come and go.
/// Out:    batches, control lane first. After a reconnect the data lane goes on
///         behind what the peer has. A large frame goes piece by piece, and
///         only what has its order waits for its end. A frame that `joins` is
///         appended to the last piece, until that is handed out.
/// Errors: send_result for senders; false for impossible claims of the peer,
///         which change nothing.
/// Threads: none of its own; the transport calls it under the link's lock.
class outbox {
public:
  explicit outbox(const settings& what) : settings_(&what) {}

  /// Begins a session: numbers start at 1. `serial` is ours, never 0.
  void open(std::uint64_t serial);
  bool is_open() const { return serial_ != 0; }
  std::uint64_t serial() const { return serial_; }

  /// Ends the session; all its frames are void.
  struct totals {
    std::uint64_t frames_accepted = 0;
    std::uint64_t frames_acknowledged = 0;
  };
  totals close();

  /// The frames of the data lane that the peer has not taken whole.
  std::vector<untaken_frame> untaken() const;

  /// What `append` would say to a frame of so many bytes.
  send_result judge(frame_class how, std::size_t size) const;

  /// `laid_out`: a large frame as `large_frames` wants it, which may be made
  /// without the lock; none: that is done here.
  send_result append(const outgoing_frame& x, chunk_ptr&& laid_out = nullptr);

  /// A connection is up, over which the peer says that it has taken all up to
  /// `peer_received`. False: it cannot have. `sums`: batches are of blocks.
  bool connect(std::uint64_t peer_received, bool sums = false);
  bool connected() const { return connected_; }
  /// The last number that the peer is known to have taken.
  std::uint64_t acknowledged() const { return acknowledged_; }

  /// What waits in the control lane is dropped.
  void disconnect();

  /// What a connection wants to say beside the frames.
  struct signals {
    std::uint64_t received = 0; // the last number taken from the peer
    bool ack_due = false;       // say so even when there is nothing else
    bool ping_due = false;      // say something
  };

  /// Fills `out` with what goes next, and takes back the chunks of the batch
  /// before it. `out` stays empty when there is nothing.
  void collect(batch& out, const signals& what);
  /// The batch is written, or void.
  void take_back(batch& out);

  /// The peer has taken all up to `number`. False: it was never sent.
  bool acknowledge(std::uint64_t number);

  /// Nothing to write and nothing unacknowledged.
  bool idle() const;
  std::size_t unacknowledged_bytes() const { return data_bytes_; }

  struct counters {
    std::uint64_t data_frames = 0;
    std::uint64_t data_bytes = 0;
    std::uint64_t control_frames = 0;
    std::uint64_t control_bytes = 0;
    std::uint64_t pieces_resent = 0;
    std::uint64_t control_dropped = 0;
    std::uint64_t overloaded = 0;
    std::uint64_t writes = 0;
  };
  const counters& count() const { return counters_; }

private:
  run& room(run_queue& in, std::size_t bytes);
  void append_to(run_queue& to, const outgoing_frame& x);
  bool try_join(const outgoing_frame& x);
  void add_frame(const outgoing_frame& x, chunk_ptr laid_out);
  void count_data(const outgoing_frame& x, std::size_t bytes);
  bool feed() { return large_.feed(data_, last_); }
  void each_untaken(
      function_ref<void(const run&, const piece_header&, std::string_view)> f)
      const;
  static std::size_t take_runs(run_queue& from, std::size_t bytes_max,
                               batch& out);
  void collect_data(batch& out);
  void recycle(chunk_ptr x);

  const settings* settings_;
  std::uint64_t serial_ = 0;
  bool connected_ = false;
  bool sums_ = false;

  run_queue data_;     // numbered, from the first not acknowledged on
  run_queue control_;  // not yet written
  run_queue relay_;    // the same
  large_frames large_; // not yet numbered
  piece_header joinable_; // the last piece in `data_` that takes more

  std::size_t data_bytes_ = 0;     // not acknowledged, with headers
  std::size_t reserved_bytes_ = 0; // of them, at least
  std::size_t control_bytes_ = 0;
  std::size_t relay_bytes_ = 0;

  std::size_t cursor_run_ = 0; // where the next data batch begins
  std::size_t cursor_offset_ = 0;

  std::uint64_t last_ = 0;            // number of the last piece in data_
  std::uint64_t acknowledged_ = 0;    // all up to here taken by the peer
  std::uint64_t written_ = 0;         // last one handed out on this connection
  std::uint64_t written_ever_ = 0;    // on any connection
  std::uint64_t ack_sent_ = 0;        // on this connection
  std::uint64_t frames_accepted_ = 0; // data lane, in this session

  std::vector<chunk_ptr> spare_;
  counters counters_;
};

} // namespace troupe::link
