#pragma once

#include <iostream>

#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

/// Writes one whole line, from any thread.
inline void warn(const std::string& text) {
  std::cerr << "warning: " + printable(text) + '\n';
}

} // namespace troupe::ctl
