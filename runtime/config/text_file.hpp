#pragma once

#include <cstddef>
#include <string>

#include <troupe/runtime/config/result.hpp>

/// Files that people write, and name.
namespace troupe::config {

/// What a small text file has, in UTF-8 without a byte-order mark. Whatever is
/// no such file is refused at once, with a sentence that names it: a directory,
/// a device, one of more than `bytes_max`, another encoding.
result<std::string> read_text(const std::string& path, std::size_t bytes_max);

/// The same of a file that somebody may be writing. It has the beginning of
/// what it will have, which may make sense: it counts once it has stayed the
/// same for a tenth of a second, or after two seconds.
result<std::string> read_settled(const std::string& path,
                                 std::size_t bytes_max);

} // namespace troupe::config
