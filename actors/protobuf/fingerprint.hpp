#pragma once

#include <cstdint>
#include <string_view>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

/// The upper half of this hash is the same for all encodings of a message, if
/// this program can parse it. The lower half takes the content of an `Any` as
/// it is, like the stored fingerprints of earlier releases. Two requests are
/// equal if either half is.
inline std::uint64_t fingerprint_of(std::string_view type,
                                    std::string_view bytes) {
  constexpr std::uint64_t lower = 0xffff'ffff;
  auto shallow = hash_of(canonical_bytes(type, bytes, 0));
  if (!may_have_any(bytes))
    return shallow;
  return (hash_of(canonical_bytes(type, bytes)) & ~lower) | (shallow & lower);
}

} // namespace troupe
