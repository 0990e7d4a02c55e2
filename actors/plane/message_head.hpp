#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

namespace proto {
class Answer;
class Message;
} // namespace proto

/// What the header of nearly every message holds: a proto::Message without path
/// and place. Read and written as protobuf does it, in a fraction of the time.
struct message_head {
  std::uint32_t region = 0;
  std::uint32_t partition = 0;
  std::uint64_t epoch = 0;
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint32_t deadline_ms = 0;
  std::string_view key; // valid as long as what it was read from

  static message_head of(const proto::Message& x);

  /// False: there is more in it, or something odd; protobuf has to look.
  bool read(std::string_view bytes);
  void append_to(std::string& out) const;
};

/// The same for a proto::Answer.
struct answer_head {
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint64_t epoch = 0;
  std::uint64_t asked_by = 0;

  static answer_head of(const proto::Answer& x);

  bool read(std::string_view bytes);
  void append_to(std::string& out) const;
};

} // namespace troupe
