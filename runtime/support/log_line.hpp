#pragma once

#include <string>
#include <string_view>

#include <spdlog/common.h>

#include <troupe/runtime/support/one_line.hpp>

namespace troupe {

/// What is to be logged, without the node's name.
struct log_line {
  spdlog::level::level_enum level = spdlog::level::info;
  std::string text;
  std::string event{}; // a JSON object, if the line reports an event
};

/// Adds the node's name, and in a JSON log the event.
void write_log_line(std::string_view node, const log_line& line);

} // namespace troupe
