#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <troupe/actors/plane/message/node_path.hpp>
#include <troupe/cluster/varint.hpp>

namespace troupe {

namespace proto {
class Answer;
class Message;
} // namespace proto

/// What the header of nearly every message holds: a proto::Message with a short
/// path, and no place, trace or chain. Read and written as protobuf does it, in
/// a fraction of the time.
struct message_head {
  std::uint32_t region = 0;
  std::uint32_t partition = 0;
  std::uint64_t epoch = 0;
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint32_t deadline_ms = 0;
  std::string_view key;       // valid as long as what it was read from
  std::string_view path = {}; // the same; see node_path::packed
  std::uint64_t began_us = 0;
  std::uint32_t timeout_us = 0;

  /// All but its path and place.
  static message_head of(const proto::Message& x);

  /// False: there is more in it, or something odd; protobuf has to look.
  bool read(std::string_view bytes);
};

/// The same for a proto::Answer.
struct answer_head {
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint64_t epoch = 0;
  std::uint64_t asked_by = 0;

  static answer_head of(const proto::Answer& x);

  bool read(std::string_view bytes);
};

/// How a frame with such a header begins: its size in 4 bytes, and itself. The
/// bytes of a key count, and are to be sent behind it.
class written_head {
public:
  explicit written_head(const message_head& x);
  explicit written_head(const answer_head& x);

  std::string_view bytes() const {
    return {reinterpret_cast<const char*>(bytes_.data()), size_};
  }

private:
  void end_at(const std::uint8_t* end, std::size_t key_bytes);

  static constexpr std::size_t size_bytes = 4, fields_max = 10;
  static_assert(1 + node_path::packed_max <= varint_bytes_max);
  std::array<std::uint8_t, size_bytes + fields_max*(1 + varint_bytes_max)>
      bytes_;
  std::size_t size_;
};

} // namespace troupe
