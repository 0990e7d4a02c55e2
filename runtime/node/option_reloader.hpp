#pragma once

#include <troupe/runtime/node/node_parts.hpp>

namespace troupe {

/// Applies new options to a running node, and keeps its ports closed to
/// strangers.
///
/// Threads: any.
class option_reloader {
public:
  explicit option_reloader(node_parts& node) : node_(node) {}

  void expect_reloads();
  void expect_safety_reloads();
  node::reloaded reload();
  void reload_if_asked();

  failure refuse_open_ports(const node_options& options) const;
  void find_open_ports();

private:
  failure take_new_keys(const node_options& options, bool changed);

  node_parts& node_;
  std::mutex reloading_;
};

} // namespace troupe
