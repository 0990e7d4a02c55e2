// Other disks for durable partitions that have too few, or too many in one
// zone.
#include <algorithm>
#include <functional>
#include <tuple>

#include <troupe/cluster/coordinator/entry_builder.hpp>
#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

// Of the nodes that may get a copy, those that suit the partition best are its
// next owners: of them one in a zone with the fewest that `stay`, and of those
// the one with the fewest copies. None: nobody.
static node_id emptiest(const keeper_places& places, partition_id p,
                        const keeper_set& now, const std::vector<node_id>& stay,
                        const std::map<node_id, std::size_t>& copies) {
  node_id least;
  std::tuple<fit, std::size_t, std::size_t> has{};
  for (auto& [id, count] : copies)
    if (places.takes(id, now))
      if (std::tuple next{places.fit_of(id, p), places.neighbours(id, stay),
                          count};
          !least || next < has) {
        least = id;
        has = next;
      }
  return least;
}

// A node that spreads the keepers better over zones if it takes the place of
// one from the fullest, and suits the partition as well. None: there is none.
static node_id spreader(const keeper_places& places, partition_id p,
                        const assignment& a,
                        const std::map<node_id, std::size_t>& copies) {
  auto& nodes = a.keepers->nodes;
  std::size_t most = 0;
  auto needed = fit::last;
  for (auto id : nodes)
    if (auto beside = places.neighbours(id, nodes);
        beside > 0 && id != a.owner) {
      most = std::max(most, beside);
      needed = std::min(needed, places.fit_of(id, p));
    }
  auto best =
      most > 0 ? emptiest(places, p, *a.keepers, nodes, copies) : node_id{};
  return best && places.neighbours(best, nodes) < most
                 && places.fit_of(best, p) <= needed
             ? best
             : node_id{};
}

// An owner with too few keepers that leaves out one which is up has waited for
// its disk.
void coordinator::learn_who_is_slow(boot_time now, const proto::Keep& wishes,
                                    const shard_map& map) {
  for (auto& row : wishes.rows()) {
    auto* a = map.find({region_id{row.region()}, row.partition()});
    auto next = from_proto(row.keepers());
    if (!a || !a->keepers || next.nodes.size() >= region_settings::copies)
      continue;
    for (auto id : a->keepers->nodes)
      if (auto* node = map.node(id); node && node->available() && !next.has(id))
        slow_keepers_.left_out(now, id);
  }
}

// The owner copies what it has to the learner, and says when that is level. Who
// goes gives its place on. If nobody can take it, it stays a keeper: what it
// has is good until something is written without it.
void coordinator::add_learners(builder& b) {
  constexpr boot_time pause = std::chrono::milliseconds{100};
  if (b.now < next_learners_)
    return;
  next_learners_ = b.now + pause;
  bool looks_at_zones = b.now >= next_zones_;
  if (looks_at_zones)
    next_zones_ = b.now + 10 * pause;
  // Two steps spread any keepers. An owner of an earlier release may drop the
  // wrong one each time: it is not to copy all the time.
  constexpr std::uint8_t steps_max = 2;
  if (b.now - spread_cleared_ >= std::chrono::minutes{5}) {
    spread_.clear();
    spread_cleared_ = b.now;
  }
  auto goes = [&](node_id id) {
    return keeper_places::goes(b.map.nodes(), id);
  };
  auto lasts = [&](node_id id) {
    if (goes(id))
      return false;
    auto away = away_.down.find(id);
    return away == away_.down.end()
           || b.now - away->second < settings_.keeper_replaced_after;
  };
  std::map<node_id, std::size_t> copies;
  for (auto& [id, node] : b.map.nodes())
    copies[id] = 0;
  for (auto& [id, region] : b.map.regions())
    if (region.settings.durable())
      for (auto& a : region.partitions)
        if (a.keepers) {
          for (auto node : a.keepers->nodes)
            ++copies[node];
          ++copies[a.keepers->learner];
        }
  std::erase_if(copies, [&](auto& one) {
    return !one.first || slow_keepers_.rests(b.now, one.first);
  });
  proto::Keep out;
  for (auto& [id, region] : b.map.regions()) {
    if (!region.settings.durable())
      continue;
    keeper_places places{b.map.nodes(), region};
    auto least = b.map.keepers_min(region);
    bool spreads = looks_at_zones && places.has_zones();
    for (partition_id p = 0; p < region.partitions.size() && !b.full(); ++p) {
      auto& a = region.partitions[p];
      bool owned = a.stage == stage::running || a.stage == stage::starting;
      if (!owned || !a.keepers)
        continue;
      auto* learner = b.map.node(a.keepers->learner);
      auto& nodes = a.keepers->nodes;
      auto last = std::count_if(nodes.begin(), nodes.end(), lasts);
      // Without so many that are up answers wait.
      auto up = std::count_if(nodes.begin(), nodes.end(), [&](node_id x) {
        return away_.down.count(x) == 0;
      });
      bool enough = static_cast<std::size_t>(last) >= region_settings::copies
                    && static_cast<std::size_t>(up) >= least;
      auto next = *a.keepers;
      if (!(learner && learner->available())) {
        next.learner = {}; // its owner may wait for it
        if (!enough) {
          auto stay = nodes;
          std::erase_if(stay, std::not_fn(lasts));
          next.learner = emptiest(places, p, *a.keepers, stay, copies);
        } else if (spreads && a.stage == stage::running
                   && up == std::ssize(nodes) && last == up
                   && spread_.get({id, p}) < steps_max) {
          next.learner = spreader(places, p, a, copies);
        }
        ++copies[next.learner];
      }
      std::erase_if(next.nodes, [&](node_id x) {
        return x != a.owner && (enough ? goes(x) : !b.map.node(x));
      });
      bool changes = next.learner != a.keepers->learner
                     || next.nodes.size() != nodes.size();
      if (!changes || !b.claim({id, p}))
        continue;
      if (enough && next.learner)
        spread_.set({id, p}, spread_.get({id, p}) + 1);
      auto& row = *out.add_rows();
      row.set_region(id.value);
      row.set_partition(p);
      row.set_epoch(a.epoch.value);
      to_proto(next, *row.mutable_keepers());
    }
  }
  if (!out.rows().empty())
    *b.add().mutable_keep() = std::move(out);
}

} // namespace troupe
