#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/varint.hpp>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

inline constexpr std::string_view malformed_query = "the query is malformed";

inline bool parse_query(std::string_view bytes, proto::IndexQuery& to) {
  return to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
         && to.base() > 0 && to.count() >= to.base() && !to.until().empty();
}

inline bool precedes(const proto::IndexQuery& query, std::string_view entry,
                     std::string_view next) {
  return next.empty() || (query.descending() ? entry > next : entry < next);
}

/// A view of a serialized `proto::IndexPage`. A page passes three parties, and
/// the generated class would allocate four times per row at each of them.
struct index_page {
  struct row {
    std::string_view entry;
    std::optional<std::string_view> state{};
  };

  enum class field : std::uint64_t {
    entry = proto::IndexPage::kEntriesFieldNumber << 3 | 2,
    state = proto::IndexPage::kStatesFieldNumber << 3 | 2,
    next = proto::IndexPage::kNextFieldNumber << 3 | 2,
    obstacle = proto::IndexPage::kObstacleFieldNumber << 3 | 2,
  };

  static void put(field tag, std::string_view value, std::string& to) {
    to += static_cast<char>(tag);
    put_varint(value.size(), to);
    to += value;
  }

  /// Accepts every type, because later releases may add fields.
  static bool take_field(std::string_view& from, field& tag,
                         std::string_view& value) {
    std::uint64_t number = 0;
    if (!take_varint(from, number))
      return false;
    tag = field{number};
    auto type = number & 7;
    if (type == 1 || type == 5)
      return take_bytes(from, type == 1 ? 8 : 4, value);
    return type == 0 ? take_varint(from, number)
                     : type == 2 && take_text(from, value);
  }

  bool read(std::string_view bytes) {
    for (std::size_t states = 0; !bytes.empty();) {
      field tag{};
      std::string_view value;
      if (!take_field(bytes, tag, value))
        return false;
      if (tag == field::entry)
        rows.push_back({value});
      else if (tag == field::state && states < rows.size())
        rows[states++].state = value;
      else if (tag == field::state)
        return false;
      else if (tag == field::next || tag == field::obstacle)
        (tag == field::next ? next : obstacle) = value;
    }
    return true;
  }

  bool has_states() const {
    return std::ranges::all_of(rows, [](auto& one) { return !!one.state; });
  }

  std::string serialized() const {
    std::string bytes;
    for (auto& [entry, state] : rows) {
      put(field::entry, entry, bytes);
      if (state)
        put(field::state, *state, bytes);
    }
    put(field::next, next, bytes);
    put(field::obstacle, obstacle, bytes);
    return bytes;
  }

  std::vector<row> rows{};
  std::string_view next{}, obstacle{};
};

/// Counts the rows of a page against the limits of its query.
struct index_page_limit {
  bool has_room() const {
    return rows < query.limit() && bytes <= query.state_bytes();
  }
  /// Returns false if the page must end before this row.
  bool add(std::size_t state_bytes) {
    bytes += state_bytes;
    bool fits = !query.is_strict() || has_room();
    ++rows;
    return fits;
  }

  const proto::IndexQuery& query;
  std::size_t rows = 0, bytes = 0;
};

} // namespace troupe::entities
