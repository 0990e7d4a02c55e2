#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message_lite.h>

#include <troupe/actors/plane/message/envelope.hpp>
#include <troupe/actors/plane/message/frame_records.hpp>
#include <troupe/cluster/handoff/route.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/message.pb.h>

/// The frames of the data lane as bytes: 4 bytes with the size of the header,
/// little endian, the header, and the payload as it is. For the frames with
/// several messages or answers, see frame_records.hpp.
namespace troupe {

/// Translates time limits between this node and a peer.
struct frame_clock {
  const std::function<boot_time()>& now;
  /// For writing: all nodes read the beginnings of limits.
  bool tells_beginning = false;
  /// For reading: see `peer_clock::offset`.
  std::optional<boot_time> offset{};
};

/// Appends the size and the header; the payload goes behind it.
void append_frame_head(std::string& out,
                       const google::protobuf::MessageLite& header);

/// Without the payload. It leaves out a place, a trace and a long path.
message_record record_of(partition_key key, epoch at, const envelope& msg,
                         const frame_clock& clock);
void set_limit(const time_limit& limit, boot_time now, bool tells_beginning,
               message_record& to);
/// The inverse. `offset` is as in `frame_clock`.
time_limit limit_in(const message_record& record, boot_time now,
                    std::optional<boot_time> offset);
/// No node numbers its requests higher.
inline bool has_valid_request(const message_record& record) {
  return record.request >> (slot_bits + sequence_bits) == 0;
}

/// What a frame of this kind holds. Nothing: no node of ours sent it.
struct message_frame {
  partition_key key;
  troupe::epoch epoch;
  envelope msg; // without its origin; its element is a `wire_element`
};
std::optional<message_frame> read_message(caf::actor_system& sys,
                                          std::string_view frame,
                                          const frame_clock& clock);
std::optional<message_frame> read_message(caf::actor_system& sys,
                                          const message_record& record,
                                          const frame_clock& clock);

struct give_back_frame {
  message_frame what;
  route known; // by who did not take it
  incarnation asked_by;
};
std::optional<give_back_frame> read_give_back(caf::actor_system& sys,
                                              std::string_view frame,
                                              const frame_clock& clock);

std::optional<answer_record> read_answer(std::string_view frame);

/// Returns the payload after the header.
std::optional<std::string_view> read_header(std::string_view frame,
                                            google::protobuf::MessageLite& to);
std::optional<proto::Fences> read_fences(std::string_view frame);
std::optional<proto::Processed> read_processed(std::string_view frame);

void write_message(proto::Message& out, partition_key key, epoch at,
                   const envelope& msg, const frame_clock& clock);
void write_give_back(proto::GiveBack& out, partition_key key, epoch at,
                     const envelope& msg, const route& known,
                     const frame_clock& clock);

} // namespace troupe
