#include <troupe/runtime/log/crc32c.hpp>

#include <climits>

#include <isa-l/crc.h>

namespace troupe::disk {

std::uint32_t crc32c(std::uint32_t crc, std::string_view bytes) {
  while (!bytes.empty()) {
    auto part = bytes.substr(0, INT_MAX);
    // It only reads the bytes.
    auto* data =
        reinterpret_cast<unsigned char*>(const_cast<char*>(part.data()));
    crc = ~crc32_iscsi(data, static_cast<int>(part.size()), ~crc);
    bytes.remove_prefix(part.size());
  }
  return crc;
}

} // namespace troupe::disk
