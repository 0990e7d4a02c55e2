#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/replication/replica_tracker.hpp>

/// The two frames of replication. `frame_kind::rows` is an `append_request`:
/// its sequence, then records. `frame_kind::kept` is a `replica_report`.
namespace troupe::replication {

struct replica_report {
  std::uint64_t sequence = 0; // all requests up to it are synced; 0: none
  std::vector<rejected_append> rejections{}; // the exceptions
  boot_time write_time{0};
  std::vector<partition_key> spare{}; // replicas that the sender would delete
  bool damaged = false;               // the sender is repairing its log
};

std::string encode(const replica_report& report);
std::optional<replica_report> decode_report(std::string_view frame);

std::array<char, 8> append_header(std::uint64_t sequence);
/// Removes the header from the frame, unless the frame is too short.
std::optional<std::uint64_t> take_append_header(std::string_view& frame);

} // namespace troupe::replication
