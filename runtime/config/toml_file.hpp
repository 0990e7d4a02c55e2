#pragma once

#include <string>
#include <string_view>

#include <troupe/runtime/config/result.hpp>
#include <troupe/runtime/config/toml_value.hpp>

namespace troupe::config {

/// A TOML file that people write, read at once.
///
/// Errors: all are sentences that begin with file and line, "node.toml:14: ".
struct toml_file {
  std::string path;
  toml_value all; // a table

  /// "node.toml:14"
  std::string place_of(const toml_value& x) const;
  /// What is wrong with a value.
  failure refuse(const toml_value& x, const std::string& detail,
                 std::string hint) const;
};

constexpr std::size_t toml_bytes_max = 1u << 20;

/// Reads a file, or says why it is none.
result<toml_file> read_toml(const std::string& path);

/// The same with a text that was read; `path` is for messages.
result<toml_file> parse_toml(std::string_view text, const std::string& path);

} // namespace troupe::config
