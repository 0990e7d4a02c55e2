#pragma once

#include <compare>
#include <set>

#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// One node cannot reach another, although the leader hears from both.
struct outage {
  node_id from;
  node_id to;
  region_id region = {}; // its commits wait for `to`'s disk; none: no link

  friend auto operator<=>(const outage&, const outage&) = default;
};

using outage_set = std::set<outage>;

inline void to_proto(const outage_set& all,
                     google::protobuf::RepeatedPtrField<proto::Outage>& to) {
  for (const auto& one : all) {
    auto& row = *to.Add();
    row.set_from(one.from.value);
    row.set_to(one.to.value);
    row.set_region(one.region.value);
  }
}

inline outage_set
from_proto(const google::protobuf::RepeatedPtrField<proto::Outage>& all) {
  outage_set out;
  for (const auto& row : all)
    out.insert(
        {node_id{row.from()}, node_id{row.to()}, region_id{row.region()}});
  return out;
}

} // namespace troupe
