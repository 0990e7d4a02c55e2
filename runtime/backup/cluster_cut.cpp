#include <troupe/runtime/backup/cluster_cut.hpp>

#include <troupe/cluster/backup/cut_plan.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

static std::vector<node_id> required_sources(const node_view& view,
                                             partition_key key) {
  if (auto nodes = sources_of(view.map, key); !nodes.empty())
    return nodes;
  auto& row = *view.map.find(key);
  if (row.awaits_restore())
    throw std::runtime_error{view.name_of(key) + " awaits a restore"};
  if (row.replicas->nodes.empty())
    throw no_cut{view.name_of(key) + " has no current replica"};
  throw temporary_error{
      view.name_of(key) + " is " + std::string{to_string(row.stage)}
      + (view.map.is_up(row.owner) ? "" : ", and none of its replicas is up")};
}

// Asks for the images of the stopped partitions. The empty ones need none.
static void add_stopped(const node_view& view,
                        const stopped_partitions& stopped,
                        proto::StorageRequest& request,
                        proto::StorageReply& cut) {
  request.clear_marks();
  for (auto [key, version] : stopped)
    for (auto node : required_sources(view, key)) {
      if (!node && !request.accepts_empty())
        throw temporary_error{view.name_of(key) + " has not started yet"};
      auto& mark = node ? *request.add_marks() : *cut.add_marks();
      mark.set_region(key.region.value);
      mark.set_partition(key.partition);
      mark.set_node(node.value);
    }
}

// Of the newest images of one partition, each partition number prefers another.
static void choose_images(proto::StorageReply& cut) {
  std::map<partition_key, std::vector<proto::PartitionMark>> offers;
  for (auto& mark : cut.marks())
    offers[partition_in(mark)].push_back(mark);
  cut.clear_marks();
  auto last_of = [](const proto::PartitionMark& mark) {
    return std::pair{mark.epoch(), mark.number()};
  };
  for (auto& [key, marks] : offers) {
    auto newest = last_of(std::ranges::max(marks, {}, last_of));
    std::erase_if(marks, [&](auto& one) { return last_of(one) < newest; });
    *cut.add_marks() = marks[key.partition % marks.size()];
  }
}

proto::StorageReply cut_cluster(const local_node& node,
                                proto::StorageRequest request,
                                const step_sender& send) {
  using step = proto::StorageRequest;
  using phase = cut_coordinator::phase;
  constexpr std::chrono::seconds timeout{5};
  auto view = node.view();
  auto plan = plan_of(view.map);
  cut_coordinator machine{plan};
  proto::StorageReply cut;
  add_stopped(view, plan.stopped, request, cut);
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
    cut.set_time_ms(node.actors.plane().clock().time_ms(boot_now()));
    run(phase::releasing, step::RELEASE);
    if (!node.wait_until(timeout, [&] {
          auto now = node.view();
          machine.see_map(now.map.version().value, growths_in(now.map),
                          stopped_in(now.map));
          return machine.current() >= phase::done;
        }))
      machine.fail("the shard map of this node lags");
  } catch (const temporary_error& error) {
    machine.fail(error.what());
  }
  if (machine.current() == phase::failed) {
    send_to(plan.nodes, step::FINISH);
    // One that is moving has no image for a moment.
    if (auto key = machine.unreadable();
        key && view.map.find(*key)->stage == stage::unassigned)
      throw no_cut{"no current replica of " + view.name_of(*key)
                   + " can be read: it is damaged, or its node's program has "
                     "no entities"};
    throw temporary_error{machine.error()};
  }
  choose_images(cut);
  cut.set_map_version(machine.map_version());
  view.map.save(*cut.mutable_map());
  cut.mutable_map()->clear_events();
  return cut;
}

} // namespace troupe::backup
