#pragma once

#include <functional>
#include <string_view>

namespace troupe::proto {
class KeptState;
} // namespace troupe::proto

namespace troupe::replication {

/// Reads a KeptState in the order of its bytes: `saved` gets what `on_save`
/// returned, where it lies, and `rest` all else, a megabyte at a time. So it
/// may have more than the 2 GiB that protobuf reads at once.
///
/// Errors: false if the bytes are no KeptState; some calls may have been made.
bool read_in_parts(std::string_view state,
                   const std::function<void(std::string_view)>& saved,
                   const std::function<void(proto::KeptState&)>& rest);

} // namespace troupe::replication
