#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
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

  enum field : std::uint8_t {
    entry_field = proto::IndexPage::kEntriesFieldNumber,
    state_field = proto::IndexPage::kStatesFieldNumber,
    next_field = proto::IndexPage::kNextFieldNumber,
    obstacle_field = proto::IndexPage::kObstacleFieldNumber,
  };

  static void put(field id, std::string_view value, std::string& to) {
    replication::begin_bytes_field(to, id, value.size());
    to += value;
  }

  bool read(std::string_view bytes) {
    std::size_t states = 0;
    for (replication::wire_field one; take_field(bytes, one);) {
      if (one.id == entry_field)
        rows.push_back({one.bytes});
      else if (one.id == state_field && states < rows.size())
        rows[states++].state = one.bytes;
      else if (one.id == state_field)
        return false;
      else if (one.id == next_field || one.id == obstacle_field)
        (one.id == next_field ? next : obstacle) = one.bytes;
    }
    return bytes.empty();
  }

  bool has_states() const {
    return std::ranges::all_of(rows, [](auto& one) { return !!one.state; });
  }

  std::string serialized() const {
    std::string bytes;
    for (auto& [entry, state] : rows) {
      put(entry_field, entry, bytes);
      if (state)
        put(state_field, *state, bytes);
    }
    put(next_field, next, bytes);
    put(obstacle_field, obstacle, bytes);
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
