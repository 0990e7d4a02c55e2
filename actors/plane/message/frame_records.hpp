#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

/// A frame of the kind `messages` or `answers` is a sequence of records, so a
/// link can join such frames. A record is a head of fixed size, with its
/// numbers and the sizes of its texts in little endian, and then those texts.
namespace troupe {

/// A `proto::Message` without a place, a trace or a long path.
struct message_record {
  std::uint32_t region = 0;
  std::uint32_t partition = 0;
  std::uint64_t epoch = 0;
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint64_t began_us = 0;
  std::uint32_t timeout_us = 0;
  std::uint32_t deadline_ms = 0;
  // These follow the head, in this order.
  std::string_view key{};
  std::string_view payload{};
  std::string_view path{};  // see node_path::packed
  std::string_view chain{}; // see ask_chain::packed

  friend bool operator==(const message_record&,
                         const message_record&) = default;
};

/// A `proto::Answer`.
struct answer_record {
  std::uint64_t request = 0;
  std::uint64_t sender = 0;
  std::uint64_t epoch = 0;
  std::uint64_t asked_by = 0;
  std::string_view payload{};

  friend bool operator==(const answer_record&, const answer_record&) = default;
};

template <std::size_t Size>
struct record_head : std::array<char, Size> {
  operator std::string_view() const { return {this->data(), Size}; }
};

/// The payload is sent behind a prefix of this size, which is part of it.
record_head<61> head_of(const message_record& x, std::size_t prefix_bytes = 0);
record_head<36> head_of(const answer_record& x);

/// These take the first record off `frame`. False: it is malformed.
bool take_record(std::string_view& frame, message_record& x);
bool take_record(std::string_view& frame, answer_record& x);

} // namespace troupe
