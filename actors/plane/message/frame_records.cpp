#include <troupe/actors/plane/message/frame_records.hpp>

#include <bit>
#include <cstring>

#include <boost/endian/arithmetic.hpp>

#include <troupe/actors/plane/message/node_path.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/varint.hpp>

namespace troupe {

namespace {

using boost::endian::little_uint32_t;
using boost::endian::little_uint64_t;
using boost::endian::little_uint8_t;

struct message_head {
  little_uint32_t region, partition;
  little_uint64_t epoch, request, sender, began_us;
  little_uint32_t timeout_us, deadline_ms;
  little_uint32_t key_bytes, payload_bytes, chain_bytes;
  little_uint8_t path_bytes;
};

struct answer_head {
  little_uint64_t request, sender, epoch, asked_by;
  little_uint32_t payload_bytes;
};

template <class Head>
bool take_head(std::string_view& frame, Head& to) {
  if (frame.size() < sizeof to)
    return false;
  std::memcpy(&to, frame.data(), sizeof to);
  frame.remove_prefix(sizeof to);
  return true;
}

std::uint32_t record_size(std::size_t bytes) {
  return static_cast<std::uint32_t>(bytes); // no link takes a larger frame
}

} // namespace

TROUPE_IN_PLACE record_head<61> head_of(const message_record& x,
                                        std::size_t prefix_bytes) {
  return std::bit_cast<record_head<61>>(message_head{
      x.region, x.partition, x.epoch, x.request, x.sender, x.began_us,
      x.timeout_us, x.deadline_ms, record_size(x.key.size()),
      record_size(prefix_bytes + x.payload.size()), record_size(x.chain.size()),
      static_cast<std::uint8_t>(x.path.size())});
}

TROUPE_IN_PLACE record_head<36> head_of(const answer_record& x) {
  return std::bit_cast<record_head<36>>(answer_head{
      x.request, x.sender, x.epoch, x.asked_by, record_size(x.payload.size())});
}

TROUPE_IN_PLACE bool take_record(std::string_view& frame, message_record& x) {
  message_head head;
  if (!take_head(frame, head))
    return false;
  x.region = head.region;
  x.partition = head.partition;
  x.epoch = head.epoch;
  x.request = head.request;
  x.sender = head.sender;
  x.began_us = head.began_us;
  x.timeout_us = head.timeout_us;
  x.deadline_ms = head.deadline_ms;
  return take_bytes(frame, head.key_bytes, x.key)
         && take_bytes(frame, head.payload_bytes, x.payload)
         && take_bytes(frame, head.path_bytes, x.path)
         && take_bytes(frame, head.chain_bytes, x.chain)
         && node_path::is_short(x.path);
}

TROUPE_IN_PLACE bool take_record(std::string_view& frame, answer_record& x) {
  answer_head head;
  if (!take_head(frame, head))
    return false;
  x.request = head.request;
  x.sender = head.sender;
  x.epoch = head.epoch;
  x.asked_by = head.asked_by;
  return take_bytes(frame, head.payload_bytes, x.payload);
}

} // namespace troupe
