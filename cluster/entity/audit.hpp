#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/ids.hpp>

namespace troupe::entities {

/// Compares the records of a partition's snapshot with its own bookkeeping.
/// Returns the discrepancy, as the predicate of a sentence, or an
/// empty text. Checksums cannot show that a copy was incomplete when it was
/// made. Throws `malformed_data`.
std::string audit(std::string_view snapshot, partition_id partition);

} // namespace troupe::entities
