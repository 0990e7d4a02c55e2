#include <troupe/actors/plane/message/message_head.hpp>

#include <cstring>
#include <limits>

#include <troupe/cluster/in_place.hpp>
#include <troupe/proto/message.pb.h>

namespace troupe {

namespace {

using fields = proto::Message;

// A field's number and its kind, as in front of each value.
constexpr std::uint8_t number(int field) {
  return static_cast<std::uint8_t>(field << 3);
}
constexpr std::uint8_t text(int field) {
  return static_cast<std::uint8_t>(field << 3 | 2);
}

void put(std::uint8_t*& to, std::uint8_t tag, std::uint64_t value) {
  if (value == 0)
    return; // as protobuf has it
  *to++ = tag;
  to += put_varint(value, to);
}

// Fields in the order in which they are written.
class head_reader {
public:
  explicit head_reader(std::string_view bytes) : left_(bytes) {}

  template <class T>
  [[gnu::always_inline]] void take(std::uint8_t tag, T& to) {
    std::uint64_t value = 0;
    if (left_.starts_with(static_cast<char>(tag))) {
      left_.remove_prefix(1);
      odd_ |=
          !take_varint(left_, value) || value > std::numeric_limits<T>::max();
    }
    to = static_cast<T>(value);
  }
  [[gnu::always_inline]] void take_bytes(std::uint8_t tag,
                                         std::string_view& to) {
    std::size_t size = 0;
    take(tag, size);
    odd_ |= size > left_.size();
    to = left_.substr(0, size);
    left_.remove_prefix(to.size());
  }
  bool is_through() const { return !odd_ && left_.empty(); }

private:
  std::string_view left_;
  bool odd_ = false;
};

} // namespace

message_head message_head::of(const proto::Message& x) {
  return {x.region(),   x.partition(),   x.epoch(), x.request(),
          x.sender(),   x.deadline_ms(), x.key(),   {},
          x.began_us(), x.timeout_us()};
}

TROUPE_IN_PLACE bool message_head::read(std::string_view bytes) {
  head_reader in{bytes};
  in.take(number(fields::kRegionFieldNumber), region);
  in.take(number(fields::kPartitionFieldNumber), partition);
  in.take(number(fields::kEpochFieldNumber), epoch);
  in.take(number(fields::kRequestFieldNumber), request);
  in.take(number(fields::kSenderFieldNumber), sender);
  in.take(number(fields::kDeadlineMsFieldNumber), deadline_ms);
  in.take(number(fields::kBeganUsFieldNumber), began_us);
  in.take(number(fields::kTimeoutUsFieldNumber), timeout_us);
  in.take_bytes(text(fields::kPathFieldNumber), path);
  in.take_bytes(text(fields::kKeyFieldNumber), key);
  return in.is_through() && node_path::is_short(path);
}

TROUPE_IN_PLACE written_head::written_head(const message_head& x) {
  auto* to = bytes_.data() + size_bytes;
  put(to, number(fields::kRegionFieldNumber), x.region);
  put(to, number(fields::kPartitionFieldNumber), x.partition);
  put(to, number(fields::kEpochFieldNumber), x.epoch);
  put(to, number(fields::kRequestFieldNumber), x.request);
  put(to, number(fields::kSenderFieldNumber), x.sender);
  put(to, number(fields::kDeadlineMsFieldNumber), x.deadline_ms);
  put(to, number(fields::kBeganUsFieldNumber), x.began_us);
  put(to, number(fields::kTimeoutUsFieldNumber), x.timeout_us);
  put(to, text(fields::kPathFieldNumber), x.path.size());
  for (char node : x.path)
    *to++ = static_cast<std::uint8_t>(node);
  put(to, text(fields::kKeyFieldNumber), x.key.size());
  end_at(to, x.key.size());
}

answer_head answer_head::of(const proto::Answer& x) {
  return {x.request(), x.sender(), x.epoch(), x.asked_by()};
}

TROUPE_IN_PLACE bool answer_head::read(std::string_view bytes) {
  head_reader in{bytes};
  in.take(number(proto::Answer::kRequestFieldNumber), request);
  in.take(number(proto::Answer::kSenderFieldNumber), sender);
  in.take(number(proto::Answer::kEpochFieldNumber), epoch);
  in.take(number(proto::Answer::kAskedByFieldNumber), asked_by);
  return in.is_through();
}

TROUPE_IN_PLACE written_head::written_head(const answer_head& x) {
  auto* to = bytes_.data() + size_bytes;
  put(to, number(proto::Answer::kRequestFieldNumber), x.request);
  put(to, number(proto::Answer::kSenderFieldNumber), x.sender);
  put(to, number(proto::Answer::kEpochFieldNumber), x.epoch);
  put(to, number(proto::Answer::kAskedByFieldNumber), x.asked_by);
  end_at(to, 0);
}

void written_head::end_at(const std::uint8_t* end, std::size_t key_bytes) {
  size_ = static_cast<std::size_t>(end - bytes_.data());
  auto size = static_cast<std::uint32_t>(size_ - size_bytes + key_bytes);
  std::memcpy(bytes_.data(), &size, size_bytes);
}

} // namespace troupe
