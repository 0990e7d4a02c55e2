#include <troupe/runtime/backup/cluster_cut.hpp>

#include <troupe/cluster/backup/cut_coordinator.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

static region_growths growths_in(const shard_map& map) {
  region_growths growths;
  for (auto& [id, region] : map.regions())
    growths[id] = region.growth;
  return growths;
}

// Throws unless all durable partitions run.
static cut_coordinator::plan plan_of(const node_view& view) {
  cut_coordinator::plan plan{{}, {}, growths_in(view.map)};
  for (auto& [id, record] : view.map.nodes())
    if (record.liveness == liveness::up)
      plan.nodes.insert(id);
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
      plan.partitions.insert({id, p});
    }
  return plan;
}

proto::StorageReply cut_cluster(const local_node& node,
                                proto::StorageRequest request,
                                const step_sender& send) {
  using step = proto::StorageRequest;
  using phase = cut_coordinator::phase;
  constexpr std::chrono::seconds timeout{5};
  auto view = node.view();
  auto plan = plan_of(view);
  cut_coordinator machine{plan};
  proto::StorageReply cut;
  bool follows = request.follows();
  auto send_to = [&](const std::set<node_id>& nodes, step::Step next) {
    request.set_step(next);
    request.set_follows(follows && next == step::HOLD);
    std::map<node_id, std::future<proto::StorageReply>> pending;
    for (auto id : nodes)
      pending[id] = send(id, request);
    return pending;
  };
  auto run = [&](phase of, step::Step next) {
    for (auto& [id, pending] : send_to(machine.awaited(), next)) {
      auto name = view.map.name_of(id);
      auto reply = node.await(std::move(pending), timeout, name);
      cut_coordinator::reply answer{
          reply.error().empty() ? "" : name + ": " + reply.error(),
          reply.map_version()};
      for (auto& mark : reply.marks())
        answer.images.push_back(partition_in(mark));
      machine.receive(id, of, answer);
      cut.MergeFrom(reply);
    }
  };
  try {
    run(phase::probing, step::FINISH);
    run(phase::holding, step::HOLD);
    cut.set_time_ms(node.actors.plane().time_ms(boot_now()));
    run(phase::releasing, step::RELEASE);
    if (!node.wait_until(timeout, [&] {
          auto now = node.view();
          machine.see_map(now.map.version().value, growths_in(now.map));
          return machine.current() >= phase::done;
        }))
      machine.fail("the shard map of this node lags");
  } catch (const temporary_error& error) {
    machine.fail(error.what());
  }
  if (machine.current() == phase::failed) {
    send_to(plan.nodes, step::FINISH);
    throw temporary_error{machine.error()};
  }
  cut.set_map_version(machine.map_version());
  view.map.save(*cut.mutable_map());
  cut.mutable_map()->clear_events();
  return cut;
}

} // namespace troupe::backup
