#pragma once

#include <cstddef>
#include <mutex>
#include <set>
#include <string>

#include <caf/fwd.hpp>

#include <troupe/cluster/map/error.hpp>

namespace troupe {

class handle_codec;
class plane_node;

/// Applies the limits of the network to messages that may stay on this node, so
/// that their fate does not depend on where their key lives.
///
/// Threads: any.
class travel_check {
public:
  travel_check(plane_node& node, handle_codec* handles)
      : node_(node), handles_(handles) {}

  /// For simulations: untyped messages must be able to travel too.
  bool checks_all = false;

  /// A message of this size is not nested too deeply.
  static constexpr std::size_t shallow_bytes = 2000;
  /// A key and a payload of this size fit into a frame.
  bool fits(std::size_t bytes) const;

  /// Why `(key, payload...)` could not reach another node, if it could not.
  failure of_message(const caf::mailbox_element& message) const;
  /// Null, or the error that replaces a response which could not travel.
  caf::error of_response(const caf::type_erased_tuple& response) const;

  /// For untyped regions, which accept such messages locally: warns once for
  /// each type that cannot be serialized.
  void warn_of_types(const std::string& region,
                     const caf::type_erased_tuple& message);

private:
  failure check(const caf::type_erased_tuple& values, std::size_t first,
                std::size_t key_bytes) const;
  failure check_size(std::size_t bytes) const;

  plane_node& node_;
  handle_codec* handles_;
  std::mutex mutex_;
  std::set<std::string> warned_; // guarded
};

} // namespace troupe
