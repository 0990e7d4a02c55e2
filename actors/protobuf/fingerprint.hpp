#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

/// By default, protobuf serializes maps in a random order.
inline std::string
deterministic_bytes(const google::protobuf::Message& message) {
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream to{&bytes};
    google::protobuf::io::CodedOutputStream out{&to};
    out.SetSerializationDeterministic(true);
    std::ignore = message.SerializePartialToCodedStream(&out);
  }
  return bytes;
}

/// A hash that is the same for all encodings of a message, if this program can
/// parse it.
inline std::uint64_t fingerprint_of(std::string_view type,
                                    std::string_view bytes) {
  namespace pb = google::protobuf;
  auto* descriptor =
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName(
          std::string{type});
  if (!descriptor)
    return hash_of(bytes);
  std::unique_ptr<pb::Message> message{
      pb::MessageFactory::generated_factory()->GetPrototype(descriptor)->New()};
  return parse_protobuf(bytes, *message)
             ? hash_of(deterministic_bytes(*message))
             : hash_of(bytes);
}

} // namespace troupe
