#pragma once

#include <troupe/actors/member/member.hpp>
#include <troupe/runtime/http/api_error.hpp>
#include <troupe/runtime/management/status_source.hpp>
#include <troupe/runtime/node/membership/cluster_entry.hpp>

namespace troupe {

/// A majority counts as lost after this much silence.
inline boot_time quorum_timeout(const cluster_settings& settings) {
  return 2 * settings.election_max;
}

/// Presents this node's copy of the map to health checks and to HTTP.
class node_view final : public management::status_source {
public:
  /// The node fills these in while it starts.
  struct parts {
    const node_options& options;
    const own_identity& self;
    const std::string& address; // of the links
    const std::string& data;    // directory
    const map_mirror& map;
    const std::optional<cluster_entry>& entry;
    std::optional<member>& actors;
    std::function<std::string()> http_address;
    std::function<bool()> is_stopping;
  };

  explicit node_view(parts from) : node(std::move(from)) {}

  management::node_status status() override;
  management::node_health health() override;
  std::vector<management::node_row> nodes() override;
  std::vector<management::region_row> regions() override;
  std::vector<std::string> region_names() override;
  std::optional<management::region_view> region(std::string_view name) override;
  std::optional<management::partition_row>
  partition(std::string_view region, std::uint64_t number) override;
  std::optional<std::uint32_t>
  partition_count(std::string_view region) override;
  std::uint64_t map_version() override { return node.map.version().value; }

  data_plane& plane() const { return node.actors->plane(); }
  /// As `data_plane::time_ms`, also before the node has started.
  std::uint64_t time_ms() const;
  std::optional<boot_time> backup_age() const;
  management::node_state state_of(const node_record& record,
                                  const map_mirror::summary& now) const;
  /// It has had no lease for longer than an election takes, so clients should
  /// leave.
  bool is_stranded() const;
  /// The refusal for everything that needs a majority, if that is lost.
  std::optional<http::api_error> cut_off() const;

  const parts node;
  boot_time started_at{};

private:
  std::vector<management::partition_row>
  partition_rows(const region_record& region, partition_id first,
                 std::size_t count) const;
};

} // namespace troupe
