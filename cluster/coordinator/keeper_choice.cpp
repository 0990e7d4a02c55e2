#include <troupe/cluster/coordinator/keeper_choice.hpp>

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace troupe {

copy_counts count_copies(const shard_map& map) {
  copy_counts out;
  for (const auto& [id, node] : map.nodes())
    out[id] = 0;
  for (const auto& [id, region] : map.regions()) {
    if (!region.settings.durable())
      continue;
    for (const auto& a : region.partitions) {
      if (!a.keepers)
        continue;
      for (auto node : a.keepers->nodes)
        ++out[node];
      if (a.keepers->learner)
        ++out[a.keepers->learner];
    }
  }
  return out;
}

static bool may_get(const keeper_choice& of, node_id id) {
  return of.places.takes(id, *of.now.keepers)
         && !of.outages.contains({of.now.owner, id});
}

// Who gets no copies has too many.
static double load_of(const keeper_choice& of, node_id id) {
  auto count = of.copies.find(id);
  return count == of.copies.end() ? std::numeric_limits<double>::infinity()
                                  : of.places.load(id, count->second);
}

node_id
keeper_choice::emptiest(const std::vector<node_id>& stay,
                        const std::function<bool(node_id)>& closed) const {
  node_id least;
  std::tuple<bool, fit, std::size_t, double> has{};
  for (const auto& [id, count] : copies) {
    if (!may_get(*this, id) || (closed && closed(id)))
      continue;
    const std::tuple next{places.is_full(id), places.fit_of(id, key.partition),
                          places.neighbours(id, stay),
                          places.load(id, count + 1)};
    if (!least || next < has) {
      least = id;
      has = next;
    }
  }
  return least;
}

node_id
keeper_choice::spreader(const std::function<bool(node_id)>& closed) const {
  const auto& nodes = now.keepers->nodes;
  // Of those that share a zone, the one that `spare` would name.
  std::pair<fit, std::size_t> worst{};
  for (auto id : nodes)
    if (auto beside = places.neighbours(id, nodes);
        beside > 0 && id != now.owner)
      worst = std::max(worst, {places.fit_of(id, key.partition), beside});
  if (worst.second == 0)
    return {};
  return emptiest(nodes, [&](node_id id) {
    return closed(id) || places.fit_of(id, key.partition) > worst.first
           || places.neighbours(id, nodes) >= worst.second;
  });
}

node_id keeper_choice::spare(const std::vector<node_id>& nodes) const {
  return *std::ranges::max_element(nodes, {}, [&](node_id id) {
    const bool is_out = outages.contains({now.owner, id})
                        || outages.contains({now.owner, id, key.region});
    return std::tuple{id != now.owner,
                      !places.is_up(id),
                      is_out,
                      places.is_unsuited(id) || places.goes(id),
                      places.is_full(id),
                      places.unfitness(id, key.partition, nodes),
                      load_of(*this, id)};
  });
}

keeper_choice::exchange
keeper_choice::leveller(const std::set<node_id>& willing) const {
  constexpr double more = 1.1;
  exchange out;
  double least = 0; // that `out.to` would have, or the fullest keeper has
  for (auto id : now.keepers->nodes)
    if (id != now.owner)
      least = std::max(least, load_of(*this, id) / more);
  for (auto id : willing) {
    auto then = places.load(id, copies.at(id) + 1);
    if (then >= least || !may_get(*this, id))
      continue;
    auto all = now.keepers->nodes;
    all.push_back(id);
    auto from = spare(all);
    if (from != id && load_of(*this, from) > more * then
        && places.neighbours(id, all) <= places.neighbours(from, all)) {
      out = {from, id};
      least = then;
    }
  }
  return out;
}

} // namespace troupe
