#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace troupe {

/// In bytes.
struct disk_space {
  static constexpr std::uint64_t enough_bytes = 64u << 20; // four log segments

  std::uint64_t free = 0; // for users other than root
  std::uint64_t size = 0;

  bool is_tight() const {
    return free < size / 5 && free < std::uint64_t{10} << 30;
  }
};

inline std::optional<disk_space> disk_space_at(const std::string& directory) {
  std::error_code error;
  auto space = std::filesystem::space(directory, error);
  if (error)
    return std::nullopt;
  return disk_space{space.available, space.capacity};
}

} // namespace troupe
