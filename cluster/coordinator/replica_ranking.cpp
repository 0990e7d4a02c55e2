#include <troupe/cluster/coordinator/replica_ranking.hpp>

#include <algorithm>
#include <tuple>

namespace troupe {

std::vector<node_id> best_replicas(std::vector<replica_candidate> candidates,
                                   std::size_t count) {
  std::vector<node_id> best;
  std::vector<std::string_view> zones;
  auto rank = [&](const replica_candidate& x) {
    return std::tuple{x.eligibility, x.is_slow,
                      x.affinity,    std::ranges::count(zones, x.zone),
                      x.needs_copy,  x.load};
  };
  while (best.size() < count && !candidates.empty()) {
    auto next = std::ranges::min_element(candidates, {}, rank);
    best.push_back(next->node);
    zones.push_back(next->zone);
    candidates.erase(next);
  }
  return best;
}

replica_set step_towards(const std::vector<node_id>& best, replica_set replicas,
                         node_id owner) {
  auto missing =
      std::ranges::find_if(best, [&](node_id id) { return !replicas.has(id); });
  replicas.learner = missing == best.end() ? node_id{} : *missing;
  if (!replicas.learner)
    std::erase_if(replicas.nodes, [&](node_id id) {
      return id != owner && std::ranges::count(best, id) == 0;
    });
  return replicas;
}

} // namespace troupe
