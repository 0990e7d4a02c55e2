#include <troupe/runtime/entity/codec.hpp>

#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/entity/entity_type.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

// A message that is too large gets only its size, which the caller refuses.
void encode_unchecked(const google::protobuf::Message& message,
                      std::string& to) {
  to.resize(message.ByteSizeLong());
  if (to.size() <= value_bytes_max)
    (void)message.SerializeWithCachedSizesToArray(
        reinterpret_cast<std::uint8_t*>(to.data()));
}

void encode(const google::protobuf::Message& message, std::string& to) {
  encode_unchecked(message, to);
  if (to.size() > value_bytes_max)
    throw handler_refusal{limit_exceeded(errc::message_too_large,
                                         type_name_of(message), to.size(),
                                         value_bytes_max)};
  if (is_too_deep(to, message))
    throw handler_refusal{{errc::message_too_large,
                           type_name_of(message) + " is nested more than "
                               + std::to_string(protobuf_depth_max) + " deep",
                           {}}};
}

std::string encode(const google::protobuf::Message& message) {
  std::string bytes;
  encode(message, bytes);
  return bytes;
}

void decode(std::string_view bytes, google::protobuf::Message& to) {
  if (!parse_protobuf(bytes, to))
    throw std::runtime_error{"the bytes are not a valid " + type_name_of(to)};
}

scan_page<std::string> decode_page(std::string_view bytes) {
  proto::EntityPage page;
  decode(bytes, page);
  scan_page<std::string> out{{}, page.next()};
  for (int i = 0; i < std::min(page.keys_size(), page.states_size()); ++i)
    out.entries.emplace_back(page.keys(i), page.states(i));
  return out;
}

} // namespace troupe::entities
