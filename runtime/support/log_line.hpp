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
};

} // namespace troupe
