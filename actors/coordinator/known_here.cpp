// What this node knows and the leader does not: the keys that its program
// names, the keepers of its partitions, and what its disk has of others.
#include <troupe/actors/coordinator/coordinator_actor.hpp>

#include <algorithm>
#include <chrono>

#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/keep/remnant.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

void coordinator_actor::look_at_keys() {
  if (now() < look_at_keys_)
    return;
  look_at_keys_ = now() + std::chrono::seconds{1};
  named_keys::fingerprints keys;
  for (auto& [name, hosted] : hosted_) {
    auto* region = core_->map().region(name);
    if (!region)
      continue;
    if (auto fingerprint = plane_.find(name)->keys.fingerprint())
      keys[region->id] = fingerprint;
    weigh_keys(*region); // also when there are none any more
  }
  core_->names_keys(std::move(keys));
}

// A partition weighs what its keys do. The first one's owner says so, as all
// nodes know the same keys most of the time.
void coordinator_actor::weigh_keys(const region_record& of) {
  auto& first = of.partitions[0];
  if (first.stage != stage::running || first.owner != core_->config().self)
    return;
  auto& name = of.settings.name;
  auto size = static_cast<std::uint32_t>(of.partitions.size());
  auto next = plane_.find(name)->keys.weights(now(), size);
  if (!next)
    return;
  proto::CommandRequest request;
  request.set_asked_by(std::string{coordinator::by_keys});
  auto& what = *request.mutable_map()->mutable_configure_region();
  what.set_region(name);
  constexpr std::size_t at_once = 1 << 16; // others with the next look
  for (partition_id p = 0; p < size && what.weights().size() < at_once; ++p) {
    auto is = of.partitions[p].weight;
    auto off = std::max(is, (*next)[p]) - std::min(is, (*next)[p]);
    if (10ull * off > is)
      (*what.mutable_weights())[p] = (*next)[p];
  }
  if (!what.weights().empty())
    core_->ask(now(), std::move(request));
}

// A partition begins on one disk. Its first answers wait for `copies_min`,
// unless no other node can take a copy. [INV-KEEP-12]
void coordinator_actor::let_speak(partition_key key) {
  silent_.erase(key);
  auto& map = core_->map();
  auto* a = map.find(key);
  if (!a || a->owner != core_->config().self
      || (a->stage != stage::running && a->stage != stage::pausing))
    return;
  auto& region = *map.region(key.region);
  if (a->stage == stage::running && a->keepers
      && keeper_places{map.nodes(), region}.are_too_few(
          *a->keepers, map.keepers_min(region)))
    silent_.insert(key);
  else if (auto actor = find(key, a->epoch))
    as_partition(caf::actor_cast<caf::strong_actor_ptr>(actor))->owns();
}

void coordinator_actor::let_silent_speak() {
  for (auto key : std::exchange(silent_, {}))
    let_speak(key);
}

// For somebody who gives up on the keepers of a partition.
void coordinator_actor::look_at_remnants() {
  if (now() < look_at_remnants_)
    return;
  auto often = core_->config().settings.move_step / 10;
  look_at_remnants_ = now() + often;
  if (core_->starts_many(now()))
    return;
  std::vector<proto::Remnant> all;
  auto set = [](auto& to, keep::row_name from) {
    to.set_epoch(from.epoch.value);
    to.set_number(from.number);
  };
  for (auto key : core_->stranded(now(), often))
    if (auto has = keep::remnant::of(disk_.rows().names(key));
        has.last.number > 0) {
      auto& one = all.emplace_back();
      one.set_region(key.region.value);
      one.set_partition(key.partition);
      set(one, has.last);
      set(*one.mutable_kept(), has.kept);
      for (auto end : has.ends)
        set(*one.add_ends(), end);
    }
  core_->has_remnants(std::move(all));
}

void coordinator_actor::end_quarantines() {
  if (!core_->joined())
    return;
  auto offer = [&](partition_key key) {
    auto& map = core_->map();
    auto* a = map.find(key);
    auto* self = map.node(core_->config().self);
    if (!a || !self || !disk_.rows().seems_whole(key)
        || !disk_.rows().reach(key, a->source_epoch)
        || !shard_map::can_take(*map.region(key.region), key.partition, *self))
      return false;
    core_->state_found(key, a->source_epoch); // whatever a read has said
    return true;
  };
  for (auto key : second_starts_.take_due(now(), offer)) {
    proto::CommandRequest request;
    request.set_asked_by(std::string{coordinator::by_keeper});
    auto& what = *request.mutable_move();
    what.set_region(region_name(key.region));
    what.set_partition(key.partition);
    what.set_to(core_->config().name);
    core_->ask(now(), std::move(request));
  }
}

// An owner knows only of keepers that were dropped in its own time.
// [INV-KEEP-14]
void coordinator_actor::offer_spare_copies() {
  constexpr boot_time interval = std::chrono::minutes{1};
  constexpr std::size_t at_once = 16384; // of one owner
  auto* events = plane_.events();
  if (!events || !core_->joined() || now() < offer_spare_copies_)
    return;
  offer_spare_copies_ = now() + interval;
  drop_deleted();
  std::map<node_id, std::vector<partition_key>> by_owner;
  for (auto key : disk_.rows().partitions())
    if (auto* a = core_->map().find(key);
        a && keep::is_spare(*a, core_->config().self)
        && by_owner[a->owner].size() < at_once)
      by_owner[a->owner].push_back(key);
  for (auto& [owner, spare] : by_owner)
    events->offer(owner, spare);
}

// What the owners here know of those that keep their partitions.
void coordinator_actor::wish_for_keepers() {
  constexpr int wishes_at_once = 1024; // an entry takes a command whole
  auto* events = plane_.events();
  if (!events)
    return;
  keep::room_of_nodes room{core_->full_nodes()};
  if (!room.full.empty())
    for (auto& [id, node] : core_->map().nodes())
      if (node.available())
        room.staying.push_back(id);
  auto found = events->look(core_->config().settings.keeper_patience,
                            std::move(room), [&](node_id id) {
                              auto* node = core_->map().node(id);
                              return !node || node->intent != intent::none
                                     || node->liveness == liveness::left;
                            });
  if (found.empty())
    return;
  proto::CommandRequest request;
  auto wishes = [&] { return request.map().keep().rows_size(); };
  auto ask = [&] { core_->ask(now(), std::exchange(request, {})); };
  for (auto& one : found) {
    if (core_->has_just_woken(now()))
      one.missed.clear();
    auto* a = core_->map().find(one.key);
    bool starts = a && a->stage == stage::starting;
    if (!a || !a->keepers || a->owner != core_->config().self)
      continue;
    if (starts && one.of != a->epoch
        && (one.refuses || a->keepers->learner == a->owner))
      continue; // of the start before
    // Another keeper goes on, and none is dropped for having more. [INV-KEEP-6]
    if (starts && one.ahead) {
      core_->gives_way(now(), one.key, a->epoch, one.refuses);
      continue;
    }
    if (starts && one.refuses) {
      auto why = make_error(
          errc::conflict, core_->map().name_of(one.refuses)
                              + " has kept events that this node's disk lacks: "
                                "was an earlier copy of it put back?");
      if (auto actor = find(one.key, a->epoch))
        caf::anon_send(actor, caf::exit_msg{{}, std::move(why)});
      continue;
    }
    auto& region = *core_->map().region(one.key.region);
    // Whether the last one beyond a zone may go is for the leader to say.
    auto stays = [&](node_id id) {
      keeper_places places{core_->map().nodes(), region};
      return places.is_up(id)
             && (!places.goes(id)
                 || places.is_alone_beyond(id, a->keepers->nodes));
    };
    auto next = keep::wish(*a->keepers, a->owner, !starts, one,
                           core_->map().keepers_min(region), stays);
    for (auto id : one.missed)
      if ((next ? *next : *a->keepers).has(id))
        core_->waits_for_disk(now(), one.key, id);
    if (!next) {
      if (!one.heirs.empty() && one.of == a->epoch)
        core_->cannot_read(now(), one.key, one.heirs, events->damaged_nodes());
      continue;
    }
    auto& row = *request.mutable_map()->mutable_keep()->add_rows();
    row.set_region(one.key.region.value);
    row.set_partition(one.key.partition);
    row.set_epoch(a->epoch.value);
    to_proto(*next, *row.mutable_keepers());
    if (wishes() == wishes_at_once)
      ask();
  }
  if (wishes() > 0)
    ask();
}

} // namespace troupe
