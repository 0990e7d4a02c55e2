#include <troupe/cluster/node/status_reporter.hpp>

namespace troupe {

void status_reporter::add_memory(proto::Facts& facts) const {
  if (node_.facts.memory.limit == 0)
    return;
  auto& memory = *facts.mutable_memory();
  memory.set_used(node_.facts.memory.used);
  memory.set_limit(node_.facts.memory.limit);
  memory.set_partitions(node_.host.running());
}

void status_reporter::add_awaiting(proto::Facts& facts) const {
  for (auto region : node_.facts.awaiting)
    facts.add_awaiting(region.value);
}

proto::Facts status_reporter::collect_facts(boot_time now) {
  auto& own = node_.facts;
  // Leases wait until the leader has read them, each time.
  constexpr std::uint32_t repeated_max = 4096;
  auto facts = node_.host.next_facts(
      std::min(node_.settings().heartbeat_facts_max, repeated_max));
  for (auto& [to, partitions] :
       node_.host.lingering(now, std::chrono::seconds{1}))
    (*facts.mutable_lingering())[to.value] = partitions;
  auto name = [](proto::PartitionRow& row, partition_key key) {
    row.set_region(key.region.value);
    row.set_partition(key.partition);
  };
  for (auto key : node_.host.hanging(now, node_.settings().stop_deadline))
    name(*facts.add_hanging(), key);
  for (auto region : own.standbys)
    facts.add_standbys(region.value);
  for (auto key : own.loading)
    name(*facts.add_loading(), key);
  facts.set_copies(own.is_copying);
  facts.set_repairs(own.is_repairing);
  add_memory(facts);
  add_awaiting(facts);
  facts.set_little_room(own.is_disk_tight);
  facts.set_full(now < own.disk_full_until);
  for (auto id : own.slow_disks)
    facts.add_slow_disks(id.value);
  for (auto& one : own.leftovers)
    *facts.add_remnants() = one;
  to_proto(replicas_.own_outages(now), *facts.mutable_outages());
  return facts;
}

void status_reporter::heartbeat(boot_time now) {
  if (!node_.leader())
    return;
  proto::Heartbeat beat;
  beat.set_level(map_level_newest);
  beat.set_incarnation(node_.config.started.value);
  beat.set_sent_ns(now.count());
  node_.clock.write(*beat.mutable_clock());
  // The leader must not rely on the index before the disk was searched, or
  // after the node has stopped acting on the map.
  if (looked_ && !node_.is_retired)
    beat.set_applied(node_.applied().value);
  *beat.mutable_facts() = collect_facts(now);
  if (tells_any(beat.facts()))
    node_.lease.tells_news();
  beat.set_last(node_.is_retired);
  if (auto load = std::exchange(node_.facts.load, std::nullopt))
    *beat.mutable_load() = std::move(*load);
  for (auto& [region, fingerprint] : node_.facts.keys)
    (*beat.mutable_keys())[region.value] = fingerprint;
  if (node_.leader() == node_.self())
    leader_.on(now, node_.self(), beat);
  else
    node_.send(node_.leader(), frame_kind::heartbeat, beat);
}

// A heartbeat repeats all that there is to say: much of it waits for a tick.
bool status_reporter::says_little() const {
  constexpr std::size_t told_at_once_max = 1024;
  return node_.host.facts_open() <= told_at_once_max;
}

bool status_reporter::report_news(boot_time now) {
  bool has_news = node_.host.has_news();
  auto facts = node_.host.take_news();
  if (!has_news)
    return false;
  if (node_.leader() == node_.self()) {
    add_memory(facts);
    add_awaiting(facts);
    node_.planner.told(node_.self(), facts, node_.map);
    return true;
  }
  if (!says_little())
    node_.lease.hurry();
  else if (node_.lease.due_with_news(now))
    heartbeat(now);
  return false;
}

void status_reporter::on(boot_time now, const proto::Echo& echo) {
  if (echo.incarnation() != node_.config.started.value)
    return;
  if (!node_.leads() || !node_.clock.offset())
    node_.clock.follow(now, echo);
  if (node_.lease.echoed(boot_time{echo.sent_ns()},
                         log_index{echo.last_index()}, node_.applied()))
    node_.emit(lease_extended{node_.lease.end()});
  if (!node_.leads()) {
    node_.findings = {};
    for (auto id : echo.suspected())
      node_.findings.suspected.push_back(node_id{id});
    node_.findings.outages = from_proto(echo.outages());
    for (auto id : echo.full())
      node_.findings.full_nodes.push_back(node_id{id});
    for (auto& one : echo.other_keys())
      node_.findings.other_keys[region_id{one.region()}].push_back(
          node_id{one.node()});
  }
  if (says_little() && node_.lease.due_with_echo(now))
    heartbeat(now);
}

} // namespace troupe
