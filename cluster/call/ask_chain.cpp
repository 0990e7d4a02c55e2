#include <troupe/cluster/call/ask_chain.hpp>

#include <algorithm>

#include <troupe/cluster/little_endian.hpp>

namespace troupe {

// The head has the map version (8 bytes) and the depth (4). Each link has the
// turn (8), the region (4) and the partition (4).
static constexpr std::size_t chain_head_bytes = 12, chain_link_bytes = 16;

ask_chain ask_chain::awaited_by(link handler, log_index begun) const {
  ask_chain out;
  auto& bytes = out.bytes_.own();
  bytes.resize(chain_head_bytes + (size() + 1) * chain_link_bytes);
  packed().copy(bytes.data(), bytes.size());
  little_endian::put(bytes.data(), std::min(begun, begun_at()).value);
  little_endian::put(bytes.data() + 8, depth() + 1);
  auto* to = bytes.data() + bytes.size() - chain_link_bytes;
  little_endian::put(to, handler.turn.value);
  little_endian::put(to + 8, handler.at.region.value);
  little_endian::put(to + 12, handler.at.partition);
  return out;
}

ask_chain ask_chain::passed_on() const {
  auto out = *this;
  if (out)
    little_endian::put(out.bytes_->data() + 8, depth() + 1);
  return out;
}

std::uint32_t ask_chain::depth() const {
  return bytes_ ? little_endian::get<std::uint32_t>(bytes_->data() + 8) : 0;
}

log_index ask_chain::begun_at() const {
  return log_index{bytes_ ? little_endian::get<std::uint64_t>(bytes_->data())
                          : ~std::uint64_t{0}};
}

std::size_t ask_chain::size() const {
  return packed().size() / chain_link_bytes;
}

auto ask_chain::operator[](std::size_t index) const -> link {
  auto* from = bytes_->data() + chain_head_bytes + index * chain_link_bytes;
  return {{region_id{little_endian::get<std::uint32_t>(from + 8)},
           little_endian::get<partition_id>(from + 12)},
          turn_id{little_endian::get<std::uint64_t>(from)}};
}

bool ask_chain::contains(turn_id turn) const {
  for (std::size_t i = 0; i < size(); ++i)
    if ((*this)[i].turn == turn)
      return true;
  return false;
}

std::optional<ask_chain> ask_chain::unpack(std::string_view packed) {
  ask_chain out;
  if (packed.empty())
    return out;
  if (packed.size() % chain_link_bytes != chain_head_bytes)
    return std::nullopt;
  out.bytes_ = std::string{packed};
  if (out.size() > out.depth() || out.depth() > depth_max)
    return std::nullopt;
  return out;
}

} // namespace troupe
