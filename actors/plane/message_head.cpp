#include <troupe/actors/plane/message_head.hpp>

#include <limits>

#include <troupe/cluster/varint.hpp>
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

// Seven fields at most.
class head_writer {
public:
  void put(std::uint8_t tag, std::uint64_t value) {
    if (value == 0)
      return; // as protobuf has it
    bytes_[size_] = tag;
    size_ += 1 + put_varint(value, bytes_ + size_ + 1);
  }
  std::string_view bytes() const {
    return {reinterpret_cast<const char*>(bytes_), size_};
  }

private:
  std::uint8_t bytes_[7 * (1 + varint_bytes_max)];
  std::size_t size_ = 0;
};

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
  std::string_view left() const { return left_; }
  bool has_left(std::size_t bytes) const {
    return !odd_ && left_.size() == bytes;
  }

private:
  std::string_view left_;
  bool odd_ = false;
};

} // namespace

message_head message_head::of(const proto::Message& x) {
  return {x.region(), x.partition(),   x.epoch(), x.request(),
          x.sender(), x.deadline_ms(), x.key()};
}

bool message_head::read(std::string_view bytes) {
  head_reader in{bytes};
  in.take(number(fields::kRegionFieldNumber), region);
  in.take(number(fields::kPartitionFieldNumber), partition);
  in.take(number(fields::kEpochFieldNumber), epoch);
  in.take(number(fields::kRequestFieldNumber), request);
  in.take(number(fields::kSenderFieldNumber), sender);
  in.take(number(fields::kDeadlineMsFieldNumber), deadline_ms);
  std::size_t size = 0;
  in.take(text(fields::kKeyFieldNumber), size);
  key = in.left();
  return in.has_left(size);
}

void message_head::append_to(std::string& out) const {
  head_writer to;
  to.put(number(fields::kRegionFieldNumber), region);
  to.put(number(fields::kPartitionFieldNumber), partition);
  to.put(number(fields::kEpochFieldNumber), epoch);
  to.put(number(fields::kRequestFieldNumber), request);
  to.put(number(fields::kSenderFieldNumber), sender);
  to.put(number(fields::kDeadlineMsFieldNumber), deadline_ms);
  to.put(text(fields::kKeyFieldNumber), key.size());
  out.append(to.bytes()).append(key);
}

answer_head answer_head::of(const proto::Answer& x) {
  return {x.request(), x.sender(), x.epoch(), x.asked_by()};
}

bool answer_head::read(std::string_view bytes) {
  head_reader in{bytes};
  in.take(number(proto::Answer::kRequestFieldNumber), request);
  in.take(number(proto::Answer::kSenderFieldNumber), sender);
  in.take(number(proto::Answer::kEpochFieldNumber), epoch);
  in.take(number(proto::Answer::kAskedByFieldNumber), asked_by);
  return in.has_left(0);
}

void answer_head::append_to(std::string& out) const {
  head_writer to;
  to.put(number(proto::Answer::kRequestFieldNumber), request);
  to.put(number(proto::Answer::kSenderFieldNumber), sender);
  to.put(number(proto::Answer::kEpochFieldNumber), epoch);
  to.put(number(proto::Answer::kAskedByFieldNumber), asked_by);
  out.append(to.bytes());
}

} // namespace troupe
