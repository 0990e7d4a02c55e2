#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// A text of unknown origin as people are to read it, in events, logs and
/// errors: what is not UTF-8 becomes U+FFFD, and of a long one the beginning is
/// left, cut between two characters and with "..." at its end. Has at most
/// `bytes_max` bytes, of which there are at least three.
std::string for_people(std::string_view text, std::size_t bytes_max = 1000);

bool is_valid_utf8(std::string_view text);

/// Also for the parts of a text that was joined from several files.
std::string_view without_byte_order_mark(std::string_view text);

/// The text in the bytes of a file or request. The error is the number of the
/// first line that is not UTF-8, or has a zero byte as UTF-16 does.
std::expected<std::string_view, std::size_t> as_text(std::string_view bytes);

/// Follow the name of such a file and that number.
inline constexpr auto is_not_utf8 = "is not UTF-8 text";
inline constexpr auto save_as_utf8 = "save it as UTF-8";

/// "n1, n2, n3"; `none` if there is none.
std::string list_of(const std::vector<std::string>& names,
                    std::string_view none = "");

/// Without the spaces around it.
std::string_view trimmed(std::string_view text);

/// The names in "a, b,c".
std::vector<std::string> names_in(std::string_view list);

/// "12.3 s"
std::string seconds_of(std::chrono::nanoseconds x);

} // namespace troupe
