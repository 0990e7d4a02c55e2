#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string_view>

#include <troupe/cluster/link/sums.hpp>

namespace troupe::link {

/// Memory for whole pieces. Bytes that somebody else writes out never change or
/// move, so that needs no lock.
struct chunk {
  explicit chunk(std::size_t n)
      : bytes(std::make_unique_for_overwrite<char[]>(n)), capacity(n) {}

  std::unique_ptr<char[]> bytes;
  std::size_t capacity;
  std::size_t size = 0;
};

using chunk_ptr = std::shared_ptr<chunk>;

/// Pieces that lie behind one another in a chunk. One that is to be written is
/// no larger than a block.
struct run {
  chunk_ptr in;
  std::size_t begin = 0;
  std::size_t end = 0;
  std::uint64_t last = 0; // number of the last piece, 0: not numbered

  std::size_t size() const { return end - begin; }
  bool takes(std::size_t bytes) const {
    return size() + bytes <= block_bytes_max;
  }
  char* data() const { return in->bytes.get() + begin; }
};

/// Pieces in the order in which they leave.
using run_queue = std::deque<run>;

/// Calls `f(header, payload)` for each piece of `x`.
template <class F>
void each_piece(const run& x, F f) {
  const char* end = x.data() + x.size();
  for (const char* at = x.data(); at < end;) {
    auto header = read_header(at);
    f(header, std::string_view{at + header_bytes, header.length});
    at += header_bytes + header.length;
  }
}

/// A frame of this size as pieces, with their headers.
std::size_t wire_size(std::size_t payload);

/// Cuts a frame into pieces.
class piece_writer {
public:
  explicit piece_writer(const outgoing_frame& x);

  /// Of the next piece, with its header.
  std::size_t size() const { return header_bytes + header_.length; }

  /// Puts it behind what is in `to`. False: it was the last one.
  bool write(chunk& to, std::uint64_t number);

private:
  void cut();
  void copy(char* to, std::size_t count);

  std::span<const std::string_view> parts_;
  std::size_t offset_ = 0; // in the first of them
  std::size_t left_;       // behind this piece
  piece_header header_;
};

} // namespace troupe::link
