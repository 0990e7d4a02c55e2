#pragma once

#include <map>
#include <vector>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/runtime/http/api/client_backend.hpp>

namespace troupe {

/// Measures and traces the calls in a client's batch, as `entity_client` does
/// for the node's own calls.
class relayed_batch final : public http::batch_observer {
public:
  relayed_batch(data_plane& plane, const entities::entity_type& type,
                v1::Batch& batch, int count);

  void answered(const v1::Results& results) override;
  void failed(const entities::outcome& error) override;

private:
  void each_type(std::size_t count, auto visit);

  data_plane& plane_;
  region_meter& meter_;
  boot_time began_;
  std::vector<std::string_view> types_; // empty if the entity lacks it
  std::map<int, tracing::span> spans_;  // by position in the batch
};

} // namespace troupe
