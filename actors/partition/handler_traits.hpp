#pragma once

#include <cstdint>
#include <string_view>

namespace troupe {

/// What the runtime knows about one declared handler of a typed region.
struct handler_traits {
  enum class result : std::uint8_t { value, promise, task };

  std::string_view type; // of its message; has static storage
  result returns = result::value;
  bool interleaves = false;
};

} // namespace troupe
