#pragma once

#include <span>
#include <string_view>

namespace troupe::http {

struct console_file {
  std::string_view name;
  std::string_view content;
};

/// The files of runtime/console. The build generates the definition.
std::span<const console_file> console_files();

} // namespace troupe::http
