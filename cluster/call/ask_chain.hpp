#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/raft/types.hpp>
#include <troupe/cluster/rare.hpp>

namespace troupe {

using raft::log_index;

/// Names one run of a handler that can wait.
using turn_id = strong_id<struct turn_id_tag>;

/// The handlers that wait for a request, the outermost first. A request that no
/// handler awaits has an empty chain.
class ask_chain {
public:
  /// Handlers that one request may pass through.
  static constexpr std::uint32_t depth_max = 64;

  struct link {
    partition_key at;
    turn_id turn;
  };

  explicit operator bool() const { return bytes_.has_value(); }

  /// The chain for the asks of `handler`, which has received this one. Each
  /// stop that began after the map version `begun_at` lets it run.
  ask_chain awaited_by(link handler, log_index begun_at) const;
  /// The same for a handler that holds no turn.
  ask_chain passed_on() const;

  std::uint32_t depth() const;
  /// The highest version if the chain is empty.
  log_index begun_at() const;
  std::size_t size() const;
  link operator[](std::size_t index) const;
  bool contains(turn_id turn) const;
  bool passes(partition_key at) const {
    for (std::size_t i = 0; i < size(); ++i)
      if ((*this)[i].at == at)
        return true;
    return false;
  }

  /// The form between nodes; empty for an empty chain.
  std::string_view packed() const {
    return bytes_ ? std::string_view{*bytes_} : std::string_view{};
  }
  /// None if the bytes are malformed.
  static std::optional<ask_chain> unpack(std::string_view packed);

private:
  rare<std::string> bytes_;
};

} // namespace troupe
