#include <troupe/runtime/call/reply_codec.hpp>

#include <climits>
#include <cstdint>
#include <stdexcept>

#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/call/results.hpp>
#include <troupe/cluster/protobuf_compat.hpp>

namespace troupe::calls {

void encode_into(const google::protobuf::Message& message, std::string& to) {
  auto size = message.ByteSizeLong();
  if (size > INT_MAX)
    throw std::length_error{type_name_of(message) + " has 2 GiB or more"};
  to.resize_and_overwrite(size, [&](char* bytes, std::size_t) {
    (void)message.SerializeWithCachedSizesToArray(
        reinterpret_cast<std::uint8_t*>(bytes));
    return size;
  });
}

void decode(std::string_view bytes, google::protobuf::Message& to) {
  if (!parse_protobuf(bytes, to))
    throw std::runtime_error{"the bytes are not a valid " + type_name_of(to)};
}

bool try_decode(std::string_view bytes, google::protobuf::Message& to) {
  return parse_protobuf(bytes, to);
}

void throw_other_type(std::string_view found, std::string_view expected) {
  throw std::runtime_error{"its type is '" + std::string{found} + "', not "
                           + std::string{expected}};
}

void each_result(const outcome& all,
                 const std::function<void(const outcome&)>& visit) {
  v1::Results results;
  read_reply(all, results);
  for (auto& one : results.results())
    visit(outcome_of(one));
}

} // namespace troupe::calls
