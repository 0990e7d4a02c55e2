#include <troupe/actors/partition/state_parts.hpp>

#include <climits>
#include <cstdint>
#include <optional>

#include <troupe/cluster/varint.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::keep {

namespace {

struct state_field {
  bool is_saved = false;
  std::string_view body;
  std::size_t end = 0;
};

// KeptState has numbers and bytes, and no other kind of field.
std::optional<state_field> first_field(std::string_view bytes) {
  constexpr std::uint64_t varint = 0;
  constexpr std::uint64_t delimited = 2;
  auto left = bytes;
  std::uint64_t tag = 0;
  std::uint64_t number = 0;
  std::string_view body;
  if (!take_varint(left, tag) || tag == 0)
    return std::nullopt;
  bool whole = tag % 8 == varint
                   ? take_varint(left, number)
                   : tag % 8 == delimited && take_text(left, body);
  if (!whole)
    return std::nullopt;
  return state_field{
      tag == (proto::KeptState::kSavedFieldNumber * 8 + delimited), body,
      bytes.size() - left.size()};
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
      saved(next->body);
      state.remove_prefix(next->end);
    } else {
      whole += next->end;
    }
  }
  return hand_over();
}

} // namespace troupe::keep
