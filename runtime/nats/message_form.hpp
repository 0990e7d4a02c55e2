#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <caf/type_erased_tuple.hpp>
#include <google/protobuf/message.h>
#include <nats/nats.h>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/trace/trace_context.hpp>
#include <troupe/nats/subject_pattern.hpp>

namespace troupe::nats {

/// Whether the key comes out of a header as it went in.
bool fits_header(std::string_view key);

/// Nothing: the message has another subject.
std::optional<std::string> key_of(natsMsg* what, const subject_pattern& by);

/// Returns the context of its headers `traceparent` and `tracestate`.
/// Appends what a message is for its partition: a protobuf message of the type
/// that it names, else of this one, or a text if there is none. What cannot be
/// read the partition refuses, as it does with any other sender's.
trace_context append_payload(natsMsg* what, std::string_view type,
                             std::string& to);

/// A message on its way out.
struct outgoing_message {
  std::string type{}; // of protobuf; empty: a text
  std::string data{};
  bool json = false; // is the data
  trace_context trace{};
};

/// Null: there is no memory.
natsMsg* make_message(const std::string& subject, const outgoing_message& what);

failure write_payload(const google::protobuf::Message& from, bool json,
                      outgoing_message& to);
/// The payload at `pos`: a protobuf message or a std::string.
failure write_payload(const caf::type_erased_tuple& from, std::size_t pos,
                      bool json, outgoing_message& to);

/// The server has stored it in place of an expired or removed message.
bool is_marker(natsMsg* message);

} // namespace troupe::nats
