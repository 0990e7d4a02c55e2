#pragma once

#include <cstddef>
#include <cstdint>

namespace troupe {

/// What the first byte of an encoded element says. Numbers are not reused.
enum class element_kind : std::uint8_t {
  protobuf = 1,
  builtin = 2,
  registered = 3,
  error = 4,
  message = 5,
  handle = 6,
};

/// How deep messages may hold messages.
constexpr int nesting_max = 8;
constexpr std::size_t payload_name_bytes_max = 512;

} // namespace troupe
