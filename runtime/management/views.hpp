#pragma once

#include <optional>
#include <string>
#include <vector>

#include <troupe/runtime/management/fields.hpp>

namespace troupe::management {

/// An entity's state, or an entry of its map.
struct keyed_value {
  TROUPE_MESSAGE(keyed_value, "KeyedValue");
  TROUPE_FIELD(std::string, key){};
  TROUPE_FIELD(json_text<>, value){};
  TROUPE_FIELD(std::string, detail,
               .if_default = omit){}; // what JSON cannot show
};

struct value_page {
  TROUPE_MESSAGE(value_page, "ValuePage");
  TROUPE_FIELD(std::vector<keyed_value>, entries){};
  TROUPE_FIELD(std::string, next, .if_default = null){}; // a cursor
};

/// In the order of `proto::ViewDefinition::Kind`, from 1 on.
inline constexpr std::string_view view_kinds[] = {"index", "mirror",
                                                  "migration"};
inline constexpr std::string_view view_states[] = {
    "dropping",    "undeclared", "paused",  "failing",
    "in_progress", "partial",    "complete"};

struct refused_row {
  TROUPE_MESSAGE(refused_row, "RefusedRow");
  TROUPE_FIELD(std::string, key){};
  TROUPE_FIELD(std::string, error){};
};

struct view_row {
  TROUPE_MESSAGE(view_row, "View");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(std::string, kind, .values = view_kinds){};
  TROUPE_FIELD(std::string, state, .values = view_states){};
  TROUPE_FIELD(std::uint32_t, complete_partitions){};
  TROUPE_FIELD(std::uint64_t, visited){}; // entities, by the latest pass
  // Each kind has only its own of the following.
  TROUPE_FIELD(std::optional<std::uint64_t>, entries, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint64_t>, unsent, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint64_t>, lag_ms, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint64_t>, rejected, .if_default = omit){};
  TROUPE_FIELD(std::string, error, .if_default = omit){};
  // The rest is of mirrors.
  TROUPE_FIELD(std::uint64_t, refused, .if_default = omit){};
  TROUPE_FIELD(std::vector<refused_row>, refused_rows,
               .if_default = omit){};                         // some
  TROUPE_FIELD(std::uint64_t, skipped, .if_default = omit){}; // by this command
  TROUPE_FIELD(bool, stale, .if_default = omit){};
  /// The latest rebuild has left rows with a lower version to the operator.
  TROUPE_FIELD(std::uint64_t, obsolete_below, .if_default = omit){};
};

struct view_list {
  TROUPE_MESSAGE(view_list, "ViewList");
  TROUPE_FIELD(std::vector<view_row>, views){};
  TROUPE_FIELD(std::uint32_t, partitions){};
  /// These did not answer, and may not have obeyed a command.
  TROUPE_FIELD(std::vector<std::uint32_t>, missed){};
};

} // namespace troupe::management
