#pragma once

#include <map>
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

/// By destination, what a mirror's function needs to recognize that the latest
/// batch is still there.
struct mirror_checkpoints {
  std::map<std::string, std::string, std::less<>> all;

  static mirror_checkpoints from(std::string_view text) {
    mirror_checkpoints out;
    for (std::string name; take_fields(text, name);)
      read_fields(text, out.all[name]);
    return out;
  }
  std::string text() const {
    std::string out;
    for (auto& [name, value] : all)
      put_fields(out, name, value);
    return out;
  }
};

/// Begins each payload, which is never stored. Rows follow, or else the rest of
/// an erasure. A batch without rows only checks the destination.
struct mirror_header {
  std::uint64_t version = 0; // 0: an erasure
  std::string_view owner{};  // empty: the mirror has no guard yet
  std::string_view lineage{};
  std::uint8_t claim = 0; // a MirrorGuard.Claim
  std::string_view checkpoints{};

  std::string text() const {
    return joined_fields(version, owner, lineage, claim, checkpoints);
  }
  static mirror_header take(std::string_view& in) {
    mirror_header x;
    read_fields(in, x.version, x.owner, x.lineage, x.claim, x.checkpoints);
    return x;
  }
};

struct mirror_row {
  std::string_view key;
  bool is_stored = false;
  std::string_view state;

  void write(std::string& out) const { put_fields(out, key, is_stored, state); }
  bool read(std::string_view& in) {
    return take_fields(in, key, is_stored, state);
  }
};

/// The result of a mirror's effect is one of these letters and a detail.
enum class mirror_result : char {
  stored = 's',  // the keys whose states have unknown fields, as fields
  refused = 'r', // the error
  erased = 'e',  // the next cursor; empty at the end
  cannot_erase = 'c',
  behind = 'b',      // the destination has lost acknowledged rows
  taken = 't',       // it belongs to another mirror; the error
  checkpoints = 'p', // the new ones as a field, and then one of the others
};

inline std::string result_text(mirror_result kind,
                               std::string_view detail = {}) {
  return std::string(1, static_cast<char>(kind)).append(detail);
}

} // namespace troupe::entities
