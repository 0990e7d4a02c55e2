#pragma once

#include <algorithm>
#include <tuple>
#include <vector>

#include <troupe/cluster/keep/outline.hpp>

namespace troupe::keep {

/// A copy of a partition whose keepers are lost, as far as that matters for a
/// choice among such copies.
struct remnant {
  row_name last;
  row_name kept;
  std::vector<row_name> ends; // from `kept` on; none: its node does not say

  static remnant of(const outline& copy) {
    remnant out{
        copy.last(), {copy.epoch_of(copy.kept()), copy.kept()}, copy.ends()};
    std::erase_if(out.ends,
                  [&](row_name end) { return end.number < out.kept.number; });
    return out;
  }

  /// A later owner has begun with all that an earlier one had answered, unless
  /// it began on an earlier copy of its disk, and never ran.
  bool is_better(const remnant& than) const {
    return than.lacks_kept(*this)
           || (!lacks_kept(than) && rank() > than.rank());
  }

private:
  // The first row of a start has no events. If there is no other, and it is not
  // known to be kept, it must not outweigh rows that may have been answered.
  std::tuple<row_name, row_name, row_name> rank() const {
    auto worth = last;
    for (auto end = ends.rbegin(); end != ends.rend(); ++end)
      if (end->number + 1 == worth.number && end->epoch != worth.epoch)
        worth = *end;
    return {worth, last, kept};
  }

  bool lacks_kept(const remnant& other) const {
    return !ends.empty() && other.kept > kept
           && std::ranges::none_of(ends, [&](row_name end) {
                return end.epoch == other.kept.epoch
                       && end.number >= other.kept.number;
              });
  }
};

} // namespace troupe::keep
