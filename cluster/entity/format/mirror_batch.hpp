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

/// Instead of a version and rows: zero, the version below which all rows are
/// obsolete, and the cursor of the previous result.
inline std::string erasure_payload(std::uint64_t below,
                                   std::string_view cursor) {
  return joined_fields(0, below, cursor);
}

/// The result of a mirror's effect is one of these letters and a detail.
enum class mirror_result : char {
  stored = 's',  // the keys whose states have unknown fields, as fields
  refused = 'r', // the error
  erased = 'e',  // the next cursor; empty at the end
  cannot_erase = 'c',
};

inline std::string result_text(mirror_result kind,
                               std::string_view detail = {}) {
  return std::string(1, static_cast<char>(kind)).append(detail);
}

} // namespace troupe::entities
