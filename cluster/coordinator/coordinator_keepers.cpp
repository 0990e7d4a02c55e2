// Other disks for durable partitions that have too few, or too many in one
// zone or on full nodes, or are about to move.
#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include <troupe/cluster/coordinator/entry_builder.hpp>
#include <troupe/cluster/coordinator/keeper_choice.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

static void add_row(proto::Keep& to, partition_key key, const assignment& a,
                    const keeper_set& next) {
  auto& row = *to.add_rows();
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(a.epoch.value);
  to_proto(next, *row.mutable_keepers());
}

// An owner with too few keepers that leaves out one which is up has waited for
// its disk, and one that gives up its learner does not reach it. Others may,
// if that is for want of a link.
void coordinator::learn_who_is_slow(boot_time now, const proto::Keep& wishes,
                                    const shard_map& map) {
  for (auto& row : wishes.rows()) {
    auto* a = map.subject_of(row);
    if (!a)
      continue;
    auto next = from_proto(row.keepers());
    auto look_at = [&](node_id id) {
      if (auto* node = map.node(id);
          node && node->available() && !next.has(id)
          && !reports_.of(a->owner).outages.contains({a->owner, id}))
        slow_keepers_.left_out(now, id);
    };
    if (auto learner = a->keepers->learner; next.has(learner))
      heirs_.goes_on(now, learner);
    else if (learner != next.learner
             && reports_.level_of(a->owner) >= map_level_heirs)
      look_at(learner);
    if (next.nodes.size() < region_settings::copies)
      std::ranges::for_each(a->keepers->nodes, look_at);
  }
}

// Who is left out while it restarts lacks little when it is back; another node
// would need all. The map does not say whom a partition has left out.
bool coordinator::holds_place(const builder& b, const region_record& region,
                              const keeper_set& now) const {
  keeper_places places{b.map.nodes(), region};
  auto returns = [&](auto& away) {
    auto& [id, since] = away;
    return b.now - since < settings_.restart_grace && !now.has(id)
           && region.has_host(id) && !places.is_unsuited(id);
  };
  return std::ranges::any_of(away_.restarting, returns)
         && now.nodes.size()
                >= std::max<std::size_t>(b.map.keepers_min(region), 2)
         && std::ranges::all_of(
             now.nodes, [&](node_id id) { return places.may_keep(id); });
}

// Two steps spread any keepers. An owner of an earlier release may drop the
// wrong one each time: it is not to copy all the time.
node_id coordinator::next_spreader(const builder& b,
                                   const keeper_choice& choice) {
  constexpr std::uint8_t steps_max = 2;
  auto better = choice.spreader(
      [&](node_id x) { return slow_keepers_.was_full(b.now, x); });
  auto steps = spread_.get(choice.key);
  if (better && steps < steps_max && !b.touched.contains(choice.key)) {
    spread_.set(choice.key, steps + 1);
    return better;
  }
  if (!better && steps > 0 && choice.copies.size() == b.map.nodes().size())
    spread_.set(choice.key, 0);
  return {};
}

// A slow one holds the only place, and becomes no keeper while others
// `suffice`. None: it is not slow, or all are.
node_id coordinator::quicker_learner(boot_time now, node_id than,
                                     const keeper_choice& choice,
                                     const std::vector<node_id>& stay,
                                     bool suffice) const {
  bool learns = than == choice.now.keepers->learner;
  if (learns ? !suffice || !slow_keepers_.is_slow(now, than)
             : !slow_keepers_.was_slow(now, than))
    return {};
  return choice.emptiest(stay, [&](node_id id) {
    return slow_keepers_.was_slow(now, id) || choice.places.is_full(id);
  });
}

struct coordinator::keeper_needs {
  std::vector<node_id> stay; // of the keepers
  std::size_t up = 0;        // of them, also for the owner
  bool enough = false;
  bool cramped = false;
  bool bridges = false; // one that goes is the last in its zone
};

// For a partition that has no learner, or one that is away.
node_id coordinator::new_learner(const builder& b, const region_record& region,
                                 const keeper_look& look,
                                 const keeper_choice& choice,
                                 const keeper_needs& needs) {
  constexpr auto wanted = region_settings::copies;
  auto& places = choice.places;
  auto& a = choice.now;
  auto keepers = a.keepers->nodes.size();
  bool all_stay = needs.stay.size() == keepers;
  // Nearly full disks are not to trade copies for ever.
  auto would_fill_again = [&](node_id x) {
    auto may_keep = [&](node_id host) { return places.may_keep(host); };
    return all_stay && needs.up >= std::max<std::size_t>(look.keepers_min, 2)
           && slow_keepers_.was_full(b.now, x)
           && std::cmp_greater(std::ranges::count_if(region.hosts, may_keep),
                               wanted)
           && (!places.is_cramped(a) || reports_.of(x).little_room);
  };
  if (!needs.enough || needs.bridges) {
    bool waits = !needs.bridges && needs.up == keepers
                 && holds_place(b, region, *a.keepers);
    return waits ? node_id{} : choice.emptiest(needs.stay, would_fill_again);
  }
  if (needs.cramped)
    return choice.emptiest(
        needs.stay, [&](node_id x) { return reports_.of(x).little_room; });
  if (look.spreads && a.stage == stage::running && !heirs_.of(choice.key)
      && keepers == wanted && needs.up == wanted && all_stay)
    return next_spreader(b, choice);
  return {};
}

node_id coordinator::next_learner(const builder& b, const region_record& region,
                                  const keeper_look& look,
                                  const keeper_choice& choice,
                                  const keeper_needs& needs) {
  auto& a = choice.now;
  auto heir = heirs_.of(choice.key);
  if (choice.copies.contains(heir) && !a.keepers->has(heir)
      && choice.places.may_keep(heir)
      && !choice.outages.contains({a.owner, heir}))
    return heir; // in place of any other, which may be slow
  auto next = a.keepers->learner;
  if (auto* node = b.map.node(next); !node || !node->available())
    next = new_learner(b, region, look, choice, needs);
  if ((needs.enough && !needs.bridges) || next == heir)
    return next;
  auto other = quicker_learner(b.now, next, choice, needs.stay,
                               needs.up >= look.keepers_min);
  bool suits =
      other
      && (!needs.bridges || choice.places.neighbours(other, needs.stay) == 0);
  return suits ? other : next;
}

// The owner copies what it has to the learner, and says when that is level. Who
// goes gives its place on. If nobody can take it, it stays a keeper: what it
// has is good until something is written without it. None: it stays as it is.
std::optional<keeper_set> coordinator::next_keepers(const builder& b,
                                                    const region_record& region,
                                                    partition_id p,
                                                    keeper_look& look) {
  constexpr auto wanted = region_settings::copies;
  partition_key key{region.id, p};
  keeper_places places{b.map.nodes(), region, look.full, look.keepers_min};
  auto& a = region.partitions[p];
  auto& nodes = a.keepers->nodes;
  auto& outages = reports_.of(a.owner).outages;
  auto goes = [&](node_id x) {
    return places.goes(x) || (x != a.owner && places.is_unsuited(x));
  };
  auto lasts = [&](node_id x) {
    auto away = away_.down.find(x);
    return !goes(x)
           && (away == away_.down.end()
               || b.now - away->second < settings_.keeper_replaced_after);
  };
  auto serves = [&](node_id x) {
    return !away_.down.contains(x)
           && !outages.contains({a.owner, x, region.id});
  };
  std::size_t last = std::ranges::count_if(nodes, lasts);
  std::size_t up = std::ranges::count_if(nodes, serves);
  // Without so many that are up, also for the owner, answers wait.
  bool enough = last >= wanted && up >= look.keepers_min;
  auto heir = heirs_.of(key);
  bool cramped = nodes.size() == wanted && places.is_cramped(a);
  if (enough && a.keepers->places() == wanted && !look.spreads && !heir
      && !cramped)
    return std::nullopt;
  auto is_known = [&](node_id x) { return b.map.node(x) != nullptr; };
  if (!a.keepers->learner && nodes.size() <= wanted && !places.is_full(heir)
      && !places.any_takes(*a.keepers) && std::ranges::all_of(nodes, is_known))
    return std::nullopt;

  if (!look.copies) {
    look.copies = count_copies(b.map);
    slow_keepers_.drop_resting(b.now, *look.copies);
  }
  auto& copies = *look.copies;
  keeper_choice choice{places, key, a, copies, outages};
  auto stay = nodes;
  std::erase_if(stay, std::not_fn(lasts));
  // Who is all that they have beyond one zone waits for its successor there.
  bool bridges = std::ranges::any_of(nodes, [&](node_id x) {
    if (!goes(x) || !b.map.is_up(x) || !places.is_alone_beyond(x, nodes))
      return false;
    auto successor = choice.emptiest(stay);
    return successor && places.neighbours(successor, stay) == 0;
  });
  auto next = *a.keepers;
  next.learner = next_learner(b, region, look, choice,
                              {std::move(stay), up, enough, cramped, bridges});
  if (next.learner && next.learner != a.keepers->learner
      && next.learner != heir)
    ++copies[next.learner];
  std::erase_if(next.nodes, [&](node_id x) {
    return x != a.owner && (enough && !bridges ? goes(x) : !is_known(x));
  });
  // Who that is may be another once the partition has moved.
  if (next.nodes.size() > wanted && !bridges && !next.has(heir)
      && a.stage == stage::running && next.has(a.owner)) {
    auto one = choice.spare(next.nodes);
    // The one too many may be an owner that goes: this one would be named
    // again.
    if (last > wanted || !lasts(one) || !serves(one) || !goes(a.owner)) {
      std::erase(next.nodes, one);
      if (auto count = copies.find(one); count != copies.end())
        --count->second;
    }
  }
  if (next.learner == a.keepers->learner && next.nodes.size() == nodes.size())
    return std::nullopt;
  return next;
}

void coordinator::add_keepers(builder& b, const region_record& region,
                              partition_id p, keeper_look& look,
                              proto::Keep& to) {
  auto& a = region.partitions[p];
  if (!a.keepers || (a.stage != stage::running && a.stage != stage::starting))
    return;
  look.any_learns = look.any_learns || a.keepers->learner;
  if (auto next = next_keepers(b, region, p, look);
      next && b.claim({region.id, p}))
    add_row(to, {region.id, p}, a, *next);
}

// An entry may not have room for all: those on the fewest disks go first.
void coordinator::add_piece(builder& b, keeper_look& look, proto::Keep& to) {
  constexpr std::size_t most = region_settings::copies;
  auto piece = look.next_piece(b.map);
  for (std::size_t disks = 1; disks <= most; ++disks)
    for (auto [region, begin, end] : piece) {
      look.turn_to(*region, b.map);
      for (auto p = begin; p < end && !b.full(); ++p)
        if (auto& keepers = region->partitions[p].keepers;
            keepers
            && std::clamp<std::size_t>(keepers->nodes.size(), 1, most) == disks)
          add_keepers(b, *region, p, look, to);
    }
}

// Else moves would go no faster than a look comes round.
void coordinator::add_heirs(builder& b, keeper_look& look, proto::Keep& to) {
  for (auto key : heirs_.without_copy(b.map))
    if (!b.touched.contains(key) && !b.full()) {
      auto& region = *b.map.region(key.region);
      look.turn_to(region, b.map);
      add_keepers(b, region, key.partition, look, to);
    }
}

void coordinator::add_learners(builder& b) {
  constexpr boot_time pause = std::chrono::milliseconds{100};
  if (b.now < next_learners_ || b.full())
    return;
  next_learners_ = b.now + pause;
  heirs_.forget_old(b.now);
  call_off_levellers(b);
  if (!look_) {
    if (b.map.version() == keepers_fine_in_ && heirs_.empty()
        && b.now < keepers_fine_until_)
      return;
    look_ = {.version = b.map.version(), .at_zones = b.now >= next_zones_};
    if (look_->at_zones)
      next_zones_ = b.now + 10 * pause;
  }
  if (b.now - spread_cleared_ >= std::chrono::minutes{5}) {
    spread_.clear();
    spread_cleared_ = b.now;
  }
  auto& look = *look_;
  look.full = reports_.full_nodes();
  proto::Keep out;
  if (look.copies)
    slow_keepers_.drop_resting(b.now, *look.copies);
  add_piece(b, look, out);
  if (look.next)
    add_heirs(b, look, out);
  else if (look.at_zones && !look.any_learns && !look.any_changes
           && out.rows().empty())
    add_levellers(b, look.seen, out);
  if (!out.rows().empty()) {
    look.any_changes = true;
    *b.add().mutable_keep() = std::move(out);
  }
  if (look.next) {
    next_learners_ = b.now + 2 * pause_after(keeper_look::piece_max);
    return;
  }
  // Without a change of the map, only the passing of time brings more to do.
  keepers_fine_in_ = look.any_changes ? log_index{} : look.version;
  keepers_fine_until_ = b.now + 20 * pause_after(look.seen);
  look_.reset();
}

// Copies go from full nodes to empty ones, `moves_max` at a time, when there is
// nothing else to do. Each look goes on where the last one has ended.
void coordinator::add_levellers(builder& b, std::size_t partitions,
                                proto::Keep& to) {
  auto looks_max = std::max<std::size_t>(1024, partitions / 64);
  if (partitions == 0 || has_work() || !is_settled(b.now))
    return;
  auto copies = count_copies(b.map);
  std::set<node_id> willing;
  for (auto& [id, count] : copies)
    if (!slow_keepers_.is_doubted(b.now, id) && !reports_.of(id).little_room
        && !reports_.of(id).full)
      willing.insert(id);
  auto& regions = b.map.regions();
  auto& [at, p] = levelling_.next;
  std::size_t looks = 0;
  for (auto i = regions.lower_bound(at); i != regions.end(); ++i, p = 0) {
    auto& region = i->second;
    at = region.id;
    keeper_places places{b.map.nodes(), region};
    for (; region.settings.durable() && p < region.partitions.size(); ++p) {
      if (looks++ == looks_max
          || std::cmp_equal(to.rows_size(), settings_.moves_max))
        return;
      auto& a = region.partitions[p];
      // An owner of an earlier release may drop another keeper.
      if (a.stage != stage::running || !a.keepers
          || a.keepers->nodes.size() != region_settings::copies
          || reports_.level_of(a.owner) < map_level_unhosted
          || !std::ranges::all_of(a.keepers->nodes, [&](node_id id) {
               return places.may_keep(id);
             }))
        continue;
      auto step =
          keeper_choice{
              places, {at, p}, a, copies, reports_.of(a.owner).outages}
              .leveller(willing);
      if (!step.to || !b.claim({at, p}))
        continue;
      --copies[step.from];
      ++copies[step.to];
      auto next = *a.keepers;
      next.learner = step.to;
      add_row(to, {at, p}, a, next);
      levelling_.begin(b.now, {at, p}, step.to);
    }
  }
  levelling_.next = {};
}

void coordinator::call_off_levellers(builder& b) {
  proto::Keep out;
  for (auto [key, node] : levelling_.overdue(b.now, b.map)) {
    slow_keepers_.left_out(b.now, node);
    if (auto* a = heirs_.of(key) == node ? nullptr : b.claim(key)) {
      auto next = *a->keepers;
      next.learner = {};
      add_row(out, key, *a, next);
    }
  }
  if (!out.rows().empty())
    *b.add().mutable_keep() = std::move(out);
}

// The keeper that goes on while the owner restarts: of those that suit the
// partition as well, one that loads nothing, and was `given` the fewest. None:
// there is none, or answers would wait for the owner's disk all the same.
node_id
coordinator::stand_in(const builder& b, const region_record& region,
                      partition_id p, const std::set<node_id>& unfit,
                      const std::map<node_id, std::size_t>& given) const {
  auto& a = region.partitions[p];
  if (!a.keepers)
    return {};
  auto stays = [&](node_id id) {
    auto* node = b.map.node(id);
    return node && node->available() && !suspected(id, b.now, b.map);
  };
  auto others = a.keepers->nodes;
  std::erase_if(others, std::not_fn(stays));
  if (others.size() + (stays(a.keepers->learner) ? 1 : 0)
      < b.map.keepers_min(region))
    return {};
  partition_key key{region.id, p};
  keeper_places places{b.map.nodes(), region};
  std::erase_if(others, [&](node_id id) {
    return unfit.contains(id) || !places.is_as_good(id, a.owner, p)
           || damaged_.contains({key, id})
           || reports_.missing_link(b.map, key, id)
           || under_way_.closed_until(a.owner, id) > b.now;
  });
  auto best = std::ranges::min_element(others, {}, [&](node_id id) {
    auto count = given.find(id);
    return std::tuple{reports_.of(id).full, !reports_.of(id).has_standby(key),
                      count == given.end() ? 0 : count->second};
  });
  return best == others.end() ? node_id{} : *best;
}

// A start has ended since a keeper has more, which is usual after a crash under
// load. That one starts, or sends what it has if it may not. False: it is gone,
// and the start counts as failed. [INV-KEEP-13]
bool coordinator::add_keeper_ahead(const builder& b, proto::Assign& to,
                                   const proto::PartitionRow& failed) const {
  auto key = key_of(failed);
  auto& a = *b.map.find(key);
  node_id keeper{failed.source()};
  if (a.stage != stage::starting || !a.keepers || !a.keepers->has(keeper)
      || !b.map.is_up(keeper))
    return false;
  bool takes = shard_map::can_take(*b.map.region(key.region), key.partition,
                                   *b.map.node(keeper));
  auto& row = *to.add_rows();
  set_row(row, key, a, takes ? keeper : a.owner);
  row.set_source(keeper.value);
  row.set_source_epoch(a.source_epoch.value);
  return true;
}

// Whether a move of the running partition is to wait for the node's copy.
bool coordinator::awaits_copy(const builder& b, partition_key key, node_id to) {
  auto& a = *b.map.find(key);
  auto* node = b.map.node(to);
  if (!a.keepers || !node || !node->available())
    return false;
  auto& said = reports_.of(to);
  bool loads =
      said.loading.contains(key) || said.told.seen() < a.keepers->changed_at;
  return heirs_.waits(b.now, key, to, *a.keepers, loads);
}

} // namespace troupe
