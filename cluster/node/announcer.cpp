#include <troupe/cluster/node/announcer.hpp>

namespace troupe {

constexpr boot_time announce_every = std::chrono::milliseconds{200};

// What this node says of itself will never be taken.
static bool is_final(errc code) {
  return code == errc::conflict || code == errc::foreign_node
         || code == errc::unknown_node;
}

void announcer::announce(region_settings settings, bool hosts,
                         durability_choice choice) {
  auto name = settings.name;
  announced_[name] = {
      .settings = std::move(settings), .hosts = hosts, .choice = choice};
  all_announced_ = false;
  // With the next tick: a program names many in a row, and all are said.
  announce_at_ = boot_time{0};
}

void announcer::renounce(boot_time now, const region_record& region) {
  auto& name = region.settings.name;
  if (announced_.contains(name) && !announced_[name].hosts)
    return;
  announced_[name] = {region.settings, false, false, true, region.id};
  hurry();
  announce_all(now);
}

std::vector<std::string> announcer::unannounced() const {
  std::vector<std::string> out;
  if (all_announced_) // it is asked with each tick
    return out;
  for (auto& [name, one] : announced_)
    if (auto* region = node_.map.region(name);
        !one.refused && !one.takes_any_durability()
        && (!region || (one.hosts && !region->has_host(node_.self()))))
      out.push_back(name);
  all_announced_ = out.empty();
  return out;
}

proto::CommandRequest announcer::node_up() const {
  proto::CommandRequest what;
  what.set_level(map_level_newest);
  for (auto& [name, one] : announced_)
    if (!one.stray) {
      auto& said = *what.add_regions();
      to_proto(one.settings, said);
      said.set_any_durability(one.takes_any_durability());
    }
  auto& up = *what.mutable_map()->mutable_node_up();
  up.set_node(node_.self().value);
  up.set_incarnation(node_.config.started.value);
  up.set_boot_id(node_.config.boot_id);
  up.set_address(node_.config.address);
  up.set_http_address(node_.config.http_address);
  for (auto& role : node_.config.roles)
    up.add_roles(role);
  to_proto(node_.config.labels, *up.mutable_labels());
  up.set_weight(node_.config.weight);
  up.set_version(node_.config.version);
  auto& times = node_.settings();
  up.set_lease_ms(static_cast<std::uint64_t>(times.lease.count()));
  up.set_margin_ms(static_cast<std::uint64_t>(times.margin.count()));
  up.set_keeps_disk(node_.config.keeps_disk);
  up.set_reserved(node_.config.reserved);
  up.set_release(node_.config.release);
  return what;
}

// A node that had left is no member of the raft group, so no leader speaks to
// it, nor to one that was cut off for so long that another has its name. It
// tells one node after the other that it is up, and whom these name.
void announcer::knock() {
  auto all = heard_of_;
  for (auto& [id, node] : node_.map.nodes())
    all.insert(id);
  if (all.empty())
    return;
  auto next = all.upper_bound(knocked_);
  knocked_ = knock_at_           ? std::exchange(knock_at_, node_id{})
             : next == all.end() ? *all.begin()
                                 : *next;
  if (knocked_ == node_.self())
    return;
  auto request = node_up();
  request.set_id(knock_id_);
  node_.send(knocked_, frame_kind::command, request);
}

// Says what the map does not show yet: that this node is up, and its regions.
void announcer::announce_all(boot_time now) {
  if (node_.is_retired || (announce_at_ != boot_time{0} && now < announce_at_))
    return;
  announce_at_ = now + announce_every;
  if (!node_.leader()) {
    if (!node_.joined() || now >= node_.lease.end())
      knock();
    return;
  }
  commands_.withdraw_announcements();
  auto* self = node_.map.node(node_.self());
  bool left = self && self->incarnation == node_.config.started
              && (self->liveness == liveness::left
                  || (self->liveness == liveness::down && node_.departure
                      && node_.departure->asks()));
  if (left && !node_.departure)
    return knock(); // it was forgotten, and is there after all
  if (left)
    return; // let go: what is left to do is to stop
  // The map may have been raised to that level since this node came up.
  bool unsaid = node_.joined() && node_.map.level() >= map_level_releases
                && self->release != node_.config.release;
  if (!node_.joined() || unsaid
      || self->http_address != node_.config.http_address
      || self->address != node_.config.address)
    commands_.announce(now, node_up());
  if (node_.joined()) {
    heard_of_.clear();
    for (auto& [name, one] : announced_) {
      auto* region = node_.map.region(name);
      bool hosts = region && region->has_host(node_.self());
      if (!region && one.choice == durability_choice::missing)
        continue;
      if (one.takes_any_durability())
        one.settings.durability = region->settings.durability;
      bool same = region && region->agrees(one.settings);
      if (same && !one.hosts)
        one.of = region->id;
      if ((same && hosts == one.hosts) || one.refused)
        continue;
      proto::CommandRequest what;
      auto& cmd = *what.mutable_map()->mutable_announce_region();
      cmd.set_node(node_.self().value);
      cmd.set_incarnation(node_.config.started.value);
      to_proto(one.settings, *cmd.mutable_settings());
      cmd.set_hosts(one.hosts);
      cmd.set_durability_unstated(one.choice == durability_choice::unstated
                                  && node_.map.level() >= map_level_defaults);
      what.set_of_region(one.of.value);
      commands_.announce(now, std::move(what));
    }
  }
  commands_.send_commands(now);
}

// What was said of a deleted region would make it again.
void announcer::forget_deleted() {
  auto is_gone = [&](auto& kv) {
    return kv.second.of && node_.map.is_deleted(kv.second.of);
  };
  if (std::erase_if(announced_, is_gone) > 0)
    commands_.withdraw_announcements();
}

void announcer::knock_answered(const proto::CommandReply& reply) {
  auto code = static_cast<errc>(reply.code());
  if (code == errc::not_leader && reply.node() != 0)
    knock_at_ = node_id{reply.node()};
  if (reply.id() == knock_id_ && is_final(code))
    node_.emit(stop_process{{code, reply.detail(), reply.hint()}});
}

void announcer::answered(boot_time now, const proto::MapCommand& said,
                         const proto::CommandReply& reply) {
  auto code = static_cast<errc>(reply.code());
  if (!is_final(code))
    return;
  failure why{code, reply.detail(), reply.hint()};
  if (said.has_announce_region()) {
    auto& name = said.announce_region().settings().name();
    announced_[name].refused = true;
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_REFUSED);
    event.set_region(name);
    event.set_text(why.detail);
    node_.local_event(now, std::move(event));
  }
  node_.emit(stop_process{std::move(why)});
}

} // namespace troupe
