#pragma once

#include <utility>

#include <troupe/cluster/entity/format/call.hpp>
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

/// Fills a page up to the limits of its query.
struct index_page_writer {
  /// Otherwise the page ends before this entry.
  bool has_room_for(std::string_view entry) {
    bool has_room = std::cmp_less(page.entries_size(), query.limit())
                    && bytes <= query.state_bytes();
    if (!has_room)
      page.mutable_next()->assign(entry);
    return has_room;
  }
  /// Returns false likewise.
  bool add(std::string_view entry, auto read_state) {
    if (query.state_bytes() > 0) {
      std::string_view state = read_state();
      bytes += state.size();
      if (query.is_strict() && !has_room_for(entry))
        return false;
      page.add_states()->assign(state);
    }
    page.add_entries()->assign(entry);
    return true;
  }

  const proto::IndexQuery& query;
  proto::IndexPage page{};
  std::size_t bytes = 0;
};

} // namespace troupe::entities
