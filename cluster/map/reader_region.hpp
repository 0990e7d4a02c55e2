#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::feed {

/// A stream for a region is read by the one partition of a region of its own.
struct reader_region {
  std::string region;
  std::string stream; // its name has no dots

  std::string name() const { return region + std::string{infix} + stream; }

  /// None: that region is no reader.
  static std::optional<reader_region> from(std::string_view name) {
    auto at = name.rfind(infix);
    auto behind = at + infix.size();
    if (at == name.npos || at == 0 || behind == name.size()
        || name.find('.', behind) != name.npos)
      return std::nullopt;
    return reader_region{std::string{name.substr(0, at)},
                         std::string{name.substr(behind)}};
  }

private:
  static constexpr std::string_view infix = ".feed.";
};

} // namespace troupe::feed
