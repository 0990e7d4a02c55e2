#include <troupe/runtime/ctl/backup/cluster_chains.hpp>

#include <algorithm>
#include <set>

namespace troupe::ctl {

constexpr auto unknown_version = ~std::uint64_t{0};

cluster_chains::cluster_chains(const std::vector<backup_chain>& all,
                               const std::string& cluster)
    : now_ms_(std::chrono::system_clock::now().time_since_epoch()
              / std::chrono::milliseconds{1}) {
  for (auto& one : all)
    if (one.cluster == cluster)
      chains_.push_back(&one);
}

// A defective file counts as the last readable one before it, but with its own
// time. If all are defective, nothing shows that the chain is old.
auto cluster_chains::order_of(position cut) const -> order {
  if (chains_.size() == 1)
    return {0, cut.at};
  for (auto at = cut.at + 1; at-- > 0;)
    try {
      return {cut.chain->index_at(at).cut.manifest().map_version(),
              cut.name().time_ms};
    } catch (const failure& why) {
      if (why.code == exit_code::unreachable)
        throw;
    }
  return {unknown_version, cut.name().time_ms};
}

auto cluster_chains::latest() const -> position {
  std::map<order, position> ends;
  for (auto* one : chains_) {
    position last{one, one->cuts.size() - 1};
    ends.emplace(order_of(last), last);
  }
  return ends.rbegin()->second;
}

// A chain may have begun in a false past, after another had passed the time.
auto cluster_chains::find(std::uint64_t time_ms) const
    -> std::optional<position> {
  std::map<order, position> found;
  auto passed_at = unknown_version;
  for (auto* one : chains_) {
    auto [last, later] = times_of(*one).find(time_ms);
    if (last)
      found.emplace(order_of({one, *last}), position{one, *last});
    if (later)
      passed_at = std::min(passed_at, order_of({one, *later}).first);
  }
  std::erase_if(found, [&](auto& one) {
    return one.first.first > passed_at && one.first.first != unknown_version;
  });
  return found.empty() ? std::nullopt : std::optional{found.rbegin()->second};
}

std::string cluster_chains::doubt(position found, std::uint64_t time_ms) const {
  auto& chain = *found.chain;
  std::chrono::milliseconds distance{time_ms - found.name().time_ms};
  auto next = found.at + 1;
  if (distance.count() == 0)
    return {};
  if (next
      == chain.cuts.size()) { // the last follower may still run, and be idle
    auto usual = latest().chain == &chain ? idle_interval + time_tolerance
                                          : time_tolerance;
    return distance > usual ? "its chain ends there" : "";
  }
  if (!chain.follows_directly(next))
    return chain.missing_before(next).what;
  if (chain.cuts[next].time_ms == 0)
    return chain.path_at(next) + " cannot be read";
  if (distance <= time_tolerance)
    return {};
  if (!times_of(chain).is_dated(next) || chain.cuts[next].follows_jump())
    return "the cluster time has jumped after it";
  return chain.cuts[next].follows_gap ? "the chain has a gap after it" : "";
}

std::uint64_t cluster_chains::latest_time_ms() const {
  std::uint64_t latest = 0;
  for (auto* one : chains_)
    if (auto last = times_of(*one).find(~std::uint64_t{0}).last)
      latest = std::max(latest, one->cuts[*last].time_ms);
  return latest;
}

std::uint64_t
cluster_chains::time_before_latest(std::chrono::milliseconds span) const {
  std::map<std::uint64_t, std::uint64_t, std::greater<>> skipped; // by its end
  for (auto* one : chains_)
    for (auto [from_ms, to_ms] : times_of(*one).jumps())
      skipped[to_ms] = to_ms - from_ms;
  auto time_ms = latest_time_ms();
  time_ms -= std::min<std::uint64_t>(time_ms, span.count());
  for (auto [to_ms, length_ms] : skipped)
    if (to_ms > time_ms)
      time_ms -= std::min(time_ms, length_ms);
  return time_ms;
}

std::vector<stored_file>
cluster_chains::needless_before(position kept, std::uint64_t time_ms) const {
  std::map<std::string, std::uint64_t> needless;
  std::set<std::string> needed;
  auto kept_order = order_of(kept);
  for (auto* one : chains_) {
    auto times = times_of(*one);
    auto [last, later] = times.find(time_ms);
    auto size = one->cuts.size();
    bool has_ended =
        one != kept.chain && !later && order_of({one, size - 1}) <= kept_order;
    auto first = has_ended ? size : last ? one->base_of(*last) : 0;
    // Without the cuts before it, a false time would pass for true.
    while (first > 0 && first < size && !times.is_dated(first))
      first = one->base_of(first - 1);
    for (std::size_t at = 0; at < size; ++at)
      if (at < first)
        needless.emplace(one->cuts[at].file(), one->sizes[at]);
      else
        needed.insert(one->cuts[at].file());
  }
  std::vector<stored_file> files;
  for (auto& [name, bytes] : needless)
    if (!needed.contains(name))
      files.push_back({name, bytes});
  return files;
}

} // namespace troupe::ctl
