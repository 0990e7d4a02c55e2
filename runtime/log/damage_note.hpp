#pragma once

#include <optional>
#include <sstream>
#include <string>

#include <troupe/runtime/log/file_system.hpp>

namespace troupe::disk {

/// The last damage that a node has found in its data directory. It is stored
/// there, so that neither the repair nor a restart hides a failing disk.
struct damage_note {
  std::uint64_t time_ms = 0;
  std::string why;

  static std::string path_in(const std::string& directory) {
    return directory + "/last-damage";
  }

  static std::optional<damage_note> load(const std::string& directory) {
    auto text = read_file(posix_file_system(), path_in(directory));
    std::istringstream in{text ? *text : ""};
    damage_note note;
    if (std::getline(in >> note.time_ms >> std::ws, note.why))
      return note;
    return std::nullopt;
  }

  result<void> store(const std::string& directory) const {
    return replace_file(posix_file_system(), path_in(directory),
                        std::to_string(time_ms) + ' ' + why + '\n');
  }
};

} // namespace troupe::disk
