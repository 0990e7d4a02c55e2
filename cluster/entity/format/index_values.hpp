#pragma once

#include <string>
#include <string_view>

#include <troupe/proto/view.pb.h>

namespace troupe::entities {

/// Longer strings sort by this many bytes, and then by a hash.
inline constexpr std::size_t ordered_text_bytes = 256;

// The ordered forms of values, which are stored. Their byte order is the order
// of the values, and none is a prefix of another.
void append_text(std::string& to, std::string_view text);
void append_signed(std::string& to, std::int64_t number);
void append_unsigned(std::string& to, std::uint64_t number);
void append_real(std::string& to, double number);

/// The common beginning of all texts with this prefix.
void append_text_prefix(std::string& to, std::string_view prefix);

/// Appends the indexed fields of a serialized state. It needs no descriptor,
/// and takes any bytes: reading stops at the first malformed field.
void append_values(std::string& to, const proto::ViewDefinition& index,
                   std::string_view state);

} // namespace troupe::entities
