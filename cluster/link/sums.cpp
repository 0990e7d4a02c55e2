#include <troupe/cluster/link/sums.hpp>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstdint>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/little_endian.hpp>

namespace troupe::link {

using little_endian::get;
using little_endian::put;

namespace {

/// Of a fixed64 with the highest number that a field can have.
constexpr std::string_view sum_tag = "\xf9\xff\xff\xff\x0f";
static_assert(sum_field_bytes == sum_tag.size() + sizeof(std::uint64_t));

std::uint64_t sum_of(piece_type what, std::string_view message) {
  return XXH3_64bits_withSeed(message.data(), message.size(),
                              static_cast<std::uint64_t>(what));
}

} // namespace

block_head block_head_of(std::string_view pieces) {
  block_head out{};
  auto length = static_cast<std::uint32_t>(pieces.size());
  put(out.data(), length);
  put(out.data() + 4, ~length);
  put(out.data() + 8, XXH3_64bits(pieces.data(), pieces.size()));
  return out;
}

std::string block_of(std::string_view pieces) {
  auto head = block_head_of(pieces);
  return std::string{head.data(), head.size()}.append(pieces);
}

std::optional<std::size_t> length_in(const block_head& head) {
  auto length = get<std::uint32_t>(head.data());
  if (get<std::uint32_t>(head.data() + 4) != ~length || length < header_bytes
      || length > block_bytes_max)
    return std::nullopt;
  return length;
}

void make_blocks(std::vector<std::string_view>& slices,
                 std::vector<block_head>& heads) {
  heads.resize(slices.size());
  slices.resize(2 * heads.size());
  for (auto i = heads.size(); i-- > 0;) {
    TROUPE_ASSERT(slices[i].size() <= block_bytes_max, "a block of {} bytes",
                  slices[i].size());
    heads[i] = block_head_of(slices[i]);
    slices[2 * i + 1] = slices[i];
    slices[2 * i] = {heads[i].data(), heads[i].size()};
  }
}

std::string with_sum(piece_type what, std::string_view message) {
  if (message.empty())
    return {};
  std::string out{sum_tag};
  out.resize(sum_field_bytes);
  put(out.data() + sum_tag.size(), sum_of(what, message));
  return out.append(message);
}

// The sum comes before the tag is looked at: that may be what is damaged.
std::optional<std::string_view> without_sum(piece_type what,
                                            std::string_view message) {
  if (message.size() > sum_field_bytes) {
    auto rest = message.substr(sum_field_bytes);
    if (get<std::uint64_t>(message.data() + sum_tag.size())
        == sum_of(what, rest))
      return rest;
  }
  if (message.starts_with(sum_tag))
    return std::nullopt;
  return message;
}

} // namespace troupe::link
