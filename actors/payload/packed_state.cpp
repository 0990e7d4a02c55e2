#include <troupe/actors/payload/packed_state.hpp>

#include <stdexcept>

#include <troupe/actors/protobuf/protobuf_log.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/protobuf_compat.hpp>

namespace troupe {

std::string pack_state(const google::protobuf::Message& state) {
  const utf8_watch in_place_of_the_hooks;
  std::string out;
  if (!state.SerializePartialToString(&out))
    throw std::length_error{"the " + type_name_of(state)
                            + " takes more than 2 GiB"};
  if (is_too_deep(out, state))
    throw std::length_error{"the " + type_name_of(state)
                            + " has messages inside of messages more than "
                            + std::to_string(protobuf_depth_max) + " deep"};
  return out;
}

void unpack_state(std::string_view bytes, google::protobuf::Message& to) {
  if (!parse_protobuf(bytes, to))
    throw std::runtime_error{"the saved state is no " + type_name_of(to)};
}

} // namespace troupe
