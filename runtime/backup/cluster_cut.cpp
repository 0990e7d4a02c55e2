#include <troupe/runtime/backup/cluster_cut.hpp>

#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

// Throws unless all durable partitions run.
static std::map<partition_key, node_id> owners_in(const node_view& view) {
  std::map<partition_key, node_id> owners;
  for (auto& [id, region] : view.map.regions())
    for (partition_id p = 0;
         region.settings.durable() && p < region.partitions.size(); ++p) {
      auto& row = region.partitions[p];
      if (row.is_set_aside())
        throw std::runtime_error{view.name_of({id, p})
                                 + " is suspended, quarantined or parked"
                                 + (row.failure ? ": " + *row.failure : "")};
      if (row.stage != stage::running)
        throw temporary_error{view.name_of({id, p}) + " is "
                              + std::string{to_string(row.stage)}};
      owners[{id, p}] = row.owner;
    }
  return owners;
}

// The backup records the phase of each split, so its images must belong to it.
static void check_growth(const local_node& node, const node_view& before,
                         std::uint64_t version) {
  if (!node.wait_until(std::chrono::seconds{5}, [&] {
        return node.view().map.version().value >= version;
      }))
    throw temporary_error{"the shard map of this node lags"};
  auto after = node.view();
  for (auto& [id, region] : before.map.regions())
    if (auto* now = after.map.region(id); now && now->growth != region.growth)
      throw temporary_error{"region " + region.settings.name + " is splitting"};
}

proto::StorageReply cut_cluster(const local_node& node,
                                proto::StorageRequest request,
                                const step_sender& send) {
  using step = proto::StorageRequest;
  auto view = node.view();
  auto owners = owners_in(view);
  auto send_all = [&](step::Step next) {
    request.set_step(next);
    std::map<node_id, std::future<proto::StorageReply>> pending;
    for (auto& [id, record] : view.map.nodes())
      if (record.liveness == liveness::up)
        pending[id] = send(id, request);
    return pending;
  };
  auto ask_all = [&](step::Step next) {
    std::vector<proto::StorageReply> replies;
    for (auto& [id, reply] : send_all(next)) {
      auto name = view.map.name_of(id);
      replies.push_back(
          node.await(std::move(reply), std::chrono::seconds{5}, name));
      if (!replies.back().error().empty())
        throw temporary_error{name + ": " + replies.back().error()};
    }
    return replies;
  };
  try {
    ask_all(step::FINISH); // no node holds its output while another is absent
    proto::StorageReply cut;
    std::uint64_t version = 0;
    for (auto& held : ask_all(step::HOLD)) {
      version = std::max(version, held.map_version());
      cut.MergeFrom(held);
    }
    // A node with an older map may not know that it has lost a partition.
    bool is_stable = true;
    auto newest = version;
    for (auto& released : ask_all(step::RELEASE)) {
      is_stable = is_stable && released.map_version() >= version;
      newest = std::max(newest, released.map_version());
    }
    check_growth(node, view, newest);
    for (auto& mark : cut.marks())
      is_stable = owners.erase(partition_in(mark)) == 1 && is_stable;
    if (!is_stable || !owners.empty())
      throw temporary_error{"partitions are moving"};
    cut.set_map_version(version);
    cut.set_time_ms(node.actors.plane().time_ms(boot_now()));
    view.map.save(*cut.mutable_map());
    cut.mutable_map()->clear_events();
    return cut;
  } catch (const temporary_error&) {
    send_all(step::FINISH);
    throw;
  }
}

} // namespace troupe::backup
