#pragma once

#include <string>
#include <string_view>

#include <sys/types.h>

namespace troupe::ctl {

/// Puts a file in the place of the old one, or of none, in one step: whoever
/// reads finds one of them, whole, and nobody the new one with other rights
/// than `mode`. Throws `failure`.
void write_new_file(const std::string& path, std::string_view bytes,
                    mode_t mode);

} // namespace troupe::ctl
