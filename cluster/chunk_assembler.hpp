#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace troupe {

/// The receiving end of a chunked transfer.
///
/// Each chunk names its offset and the total size. A sender that does not know
/// the total yet names one byte more than it has sent.
class chunk_assembler {
public:
  /// Returns false, and ignores the chunk, unless it is the next one.
  bool add(std::uint64_t offset, std::uint64_t total, std::string_view chunk) {
    if (offset != next_offset_ || offset + chunk.size() > total)
      return false;
    buffer_ += chunk;
    next_offset_ += chunk.size();
    is_complete_ = next_offset_ == total;
    return true;
  }
  /// For a receiver that takes all bytes at once.
  void reserve(std::size_t total) { buffer_.reserve(total); }

  std::uint64_t next_offset() const { return next_offset_; }
  bool is_complete() const { return is_complete_; }
  /// Of the bytes that `take` would return.
  std::uint64_t buffer_offset() const { return next_offset_ - buffer_.size(); }

  std::shared_ptr<const std::string> take() {
    return std::make_shared<const std::string>(std::exchange(buffer_, {}));
  }

private:
  std::string buffer_;
  std::uint64_t next_offset_ = 0;
  bool is_complete_ = false;
};

} // namespace troupe
