#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::disk {

/// CRC-32C (Castagnoli) of what `crc` stands for followed by `bytes`; 0 stands
/// for nothing.
std::uint32_t crc32c(std::uint32_t crc, std::string_view bytes);

} // namespace troupe::disk
