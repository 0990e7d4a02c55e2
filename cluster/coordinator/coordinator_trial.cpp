// Commands that change a region: whether they can be taken, and what would come
// of them.
#include <troupe/cluster/coordinator/coordinator.hpp>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/reader_region.hpp>

namespace troupe {

void coordinator::add_rows(proto::CommandReply& to, const region_record& region,
                           const placement_plan& plan, const shard_map& map) {
  auto add = [&](partition_id p, node_id old, node_id next) {
    auto& row = *to.add_moves();
    row.set_region(region.settings.name);
    row.set_partition(p);
    row.set_from(map.name_of(old));
    row.set_to(map.name_of(next));
    if (auto reason = plan.reasons.find(p); reason != plan.reasons.end())
      row.set_reason(reason->second);
  };
  for (auto& m : plan.moves)
    add(m.partition, m.from, m.to);
  for (auto& a : plan.assignments)
    add(a.partition, {}, a.to);
}

// Raft takes no entry of more than 8 MiB, and the leader has things to add.
failure coordinator::size_refusal(std::size_t bytes) {
  constexpr std::size_t bytes_max = 7'800'000;
  if (bytes <= bytes_max)
    return {};
  return {
      errc::conflict,
      "the region's options or weights have " + std::to_string(bytes)
          + " bytes, and " + std::to_string(bytes_max) + " is the maximum",
      "set the weights in several requests; pin ranges, not single partitions"};
}

// What the map would not refuse, and could not carry out.
failure coordinator::region_refusal(const proto::ConfigureRegion& what,
                                    const shard_map& map) const {
  if (auto why = size_refusal(what.ByteSizeLong()))
    return why;
  if (auto* region = map.region(what.region());
      region && region->settings.durable() && what.keep_running())
    return {errc::invalid_setting,
            "a durable region cannot keep running without its cluster",
            "an isolated owner would respond from stale state"};
  // A partition would get the messages of several, out of their order, and take
  // the earlier ones for done.
  if (auto* region = map.region(what.region());
      region && !region->settings.durable() && !region->settings.entities
      && what.partitions() % region->settings.partitions != 0)
    for (auto& [id, other] : map.regions())
      if (auto reads = feed::reader_region::from(other.settings.name);
          reads && reads->region == what.region())
        return {errc::conflict,
                "region '" + what.region()
                    + "' has a feed, whose messages would be skipped",
                "a multiple of its "
                    + std::to_string(region->settings.partitions)
                    + " partitions is possible; for another number, feed a "
                      "region with another name"};
  if (what.overrun() > static_cast<std::uint32_t>(overrun_policy::exit))
    return {errc::invalid_setting,
            "there is no overrun policy " + std::to_string(what.overrun()),
            "use wait, fence or exit"};
  if (what.strategy().empty() || ownership_.has_strategy(what.strategy()))
    return {};
  auto options = from_proto(what.strategy_options());
  auto made = make_strategy(what.strategy(), {options.begin(), options.end()});
  if (auto* refused = std::get_if<placement_refusal>(&made))
    return {errc::invalid_setting, refused->text,
            "name a strategy that all nodes have"};
  return {};
}

static proto::CommandReply refusal_reply(const failure& why) {
  proto::CommandReply reply;
  reply.set_code(static_cast<std::uint32_t>(why.code));
  reply.set_detail(why.detail);
  reply.set_hint(why.hint);
  return reply;
}

proto::CommandReply coordinator::try_drain(node_id node, shard_map map,
                                           boot_time now) const {
  proto::CommandReply reply;
  reply.set_index(map.version().value);
  proto::MapEntry entry;
  auto& drain = *entry.add_commands()->mutable_set_intent();
  drain.set_node(node.value);
  drain.set_intent(proto::INTENT_DRAIN);
  auto done = map.apply(log_index{map.version().value + 1}, entry);
  if (auto& why = done.results[0].refused)
    return refusal_reply(why);
  region_loads loads;
  for (auto& [id, region] : map.regions()) {
    auto plan = ownership_.plan_for(now, region, map, loads.beside(id, map));
    if (auto* refused = std::get_if<placement_refusal>(&plan))
      return refusal_reply(
          {errc::conflict, refused->text,
           "correct the strategy of region '" + region.settings.name + "'"});
    add_rows(reply, region, std::get<placement_plan>(plan), map);
  }
  return reply;
}

region_trial coordinator::try_region(const proto::ConfigureRegion& what,
                                     shard_map map, boot_time now) const {
  region_trial out;
  auto refuse = [&](const failure& why) {
    out.reply = refusal_reply(why);
    return out;
  };
  if (auto why = region_refusal(what, map))
    return refuse(why);
  proto::MapEntry entry;
  *entry.add_commands()->mutable_configure_region() = what;
  out.reply.set_index(map.version().value);
  auto done = map.apply(log_index{map.version().value + 1}, entry);
  if (auto& why = done.results[0].refused)
    return refuse(why);
  for (auto& event : done.events)
    out.change = event.text();
  auto& region = *map.region(what.region());
  auto plan = ownership_.plan_for(now, region, map,
                                  region_loads{}.beside(region.id, map));
  if (auto* refused = std::get_if<placement_refusal>(&plan))
    return refuse({errc::conflict, refused->text, "name another strategy"});
  add_rows(out.reply, region, std::get<placement_plan>(plan), map);
  return out;
}

} // namespace troupe
