#include <troupe/actors/partition/state_parts.hpp>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <optional>

#include <google/protobuf/io/coded_stream.h>

#include <troupe/proto/keep.pb.h>

namespace troupe::keep {

namespace {

struct state_field {
  bool is_saved = false;
  std::size_t body = 0; // where it begins
  std::size_t end = 0;
};

// KeptState has numbers and bytes, and no other kind of field.
std::optional<state_field> first_field(std::string_view bytes) {
  constexpr std::uint32_t varint = 0;
  constexpr std::uint32_t delimited = 2;
  constexpr std::size_t head_max = 20;
  google::protobuf::io::CodedInputStream in{
      reinterpret_cast<const std::uint8_t*>(bytes.data()),
      static_cast<int>(std::min(bytes.size(), head_max))};
  auto tag = in.ReadTag();
  auto type = tag % 8;
  std::uint64_t value = 0;
  if (tag == 0 || (type != varint && type != delimited)
      || !in.ReadVarint64(&value))
    return std::nullopt;
  auto body = static_cast<std::size_t>(in.CurrentPosition());
  if (type == varint)
    return state_field{false, body, body};
  if (value > bytes.size() - body)
    return std::nullopt;
  return state_field{tag / 8 == proto::KeptState::kSavedFieldNumber, body,
                     body + value};
}

} // namespace

bool read_in_parts(std::string_view state,
                   const std::function<void(std::string_view)>& saved,
                   const std::function<void(proto::KeptState&)>& rest) {
  constexpr std::size_t part_bytes = 1u << 20;
  proto::KeptState part;
  std::size_t whole = 0; // bytes of fields, at the front
  auto hand_over = [&] {
    if (whole > INT_MAX
        || !part.ParseFromArray(state.data(), static_cast<int>(whole)))
      return false;
    rest(part);
    state.remove_prefix(whole);
    whole = 0;
    return true;
  };
  while (whole < state.size()) {
    auto next = first_field(state.substr(whole));
    if (!next)
      return false;
    if ((next->is_saved || whole >= part_bytes) && !hand_over())
      return false;
    if (next->is_saved) {
      saved(state.substr(next->body, next->end - next->body));
      state.remove_prefix(next->end);
    } else {
      whole += next->end;
    }
  }
  return hand_over();
}

} // namespace troupe::keep
