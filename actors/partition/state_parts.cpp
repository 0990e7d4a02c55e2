#include <troupe/actors/partition/state_parts.hpp>

#include <climits>
#include <cstdint>
#include <optional>

#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::replication {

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
    auto after = state.substr(whole);
    replication::wire_field next;
    if (!replication::take_field(after, next))
      return false;
    bool is_saved =
        next.id == proto::KeptState::kSavedFieldNumber && next.bytes.data();
    if ((is_saved || whole >= part_bytes) && !hand_over())
      return false;
    if (is_saved) {
      saved(next.bytes);
      state = after;
    } else {
      whole = state.size() - after.size();
    }
  }
  return hand_over();
}

} // namespace troupe::replication
