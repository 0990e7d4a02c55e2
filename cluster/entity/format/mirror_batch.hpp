#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

/// A mirror's batch runs as an effect of this type. No protobuf name has a
/// space.
inline std::string mirror_type(std::string_view name) {
  return std::string{"mirror "}.append(name);
}
inline bool is_mirror_type(std::string_view type) {
  return type.starts_with(mirror_type({}));
}

/// The payload is the version, followed by rows. It is never stored.
struct mirror_row {
  std::string_view key;
  bool is_stored = false;
  std::string_view state;

  void write(std::string& out) const { put_fields(out, key, is_stored, state); }
  bool read(std::string_view& in) {
    return take_fields(in, key, is_stored, state);
  }
};

} // namespace troupe::entities
