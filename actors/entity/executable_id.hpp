#pragma once

#include <cstdint>

namespace troupe::entities {

/// A hash of the release number, of this program's code and constants, and of
/// those of the shared library that contains `address`. It is never 0.
///
/// Threads: any. The first call for an address reads that memory.
std::uint32_t executable_id(const void* address, std::uint32_t release);

} // namespace troupe::entities
