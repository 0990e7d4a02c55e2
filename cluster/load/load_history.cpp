#include <troupe/cluster/load/load_history.hpp>

#include <algorithm>
#include <cmath>
#include <vector>

namespace troupe {

namespace {

constexpr double smoothing = 0.15; // the weight of the newest window
constexpr std::uint32_t windows_until_mature = 3;

double in_seconds(boot_time time) {
  return std::chrono::duration<double>{time}.count();
}

/// Pointers to the `count` costliest entries of a map, in order.
template <class Map, class Cost>
auto costliest(const Map& all, std::size_t count, Cost cost) {
  std::vector<const typename Map::value_type*> out;
  out.reserve(all.size());
  for (auto& one : all)
    out.push_back(&one);
  count = std::min(count, out.size());
  std::ranges::partial_sort(
      out, out.begin() + static_cast<std::ptrdiff_t>(count), std::greater{},
      [&](auto* one) { return cost(one->second); });
  out.resize(count);
  return out;
}

} // namespace

// The variance comes from successive differences, so that a lasting change of
// the load counts as noise only once.
void load_history::average::add(load_sum sum, boot_time length) {
  auto seconds = in_seconds(length);
  auto weight = std::max(smoothing, 1.0 / ++windows);
  auto cost = in_seconds(sum.cost()) / seconds;
  calls += weight * (static_cast<double>(sum.calls) / seconds - calls);
  busy += weight * (in_seconds(sum.time) / seconds - busy);
  auto step = cost - std::exchange(last_cost, cost);
  if (windows > 1)
    variance += std::max(smoothing / 2, 1.0 / (windows - 1))
                * (step * step / 2 - variance);
}

double load_history::average::cost() const {
  return busy + calls * in_seconds(call_overhead);
}

double load_history::average::error() const {
  return std::sqrt(variance
                   * std::max(smoothing / (2 - smoothing), 1.0 / windows));
}

void load_history::report_partitions(const node_state& node,
                                     proto::NodeLoad& to) {
  double calls = other_partitions_.calls, busy = other_partitions_.busy;
  double variance = other_partitions_.error() * other_partitions_.error();
  for (auto& [key, one] : partitions_) {
    calls += one.load.calls;
    busy += one.load.busy;
    variance += one.load.error() * one.load.error();
  }
  auto& total = *to.mutable_total();
  total.set_calls(static_cast<float>(calls));
  total.set_busy(static_cast<float>(busy));
  total.set_error(static_cast<float>(std::sqrt(variance)));
  auto ranked = costliest(partitions_, partitions_.size(),
                          [](auto& one) { return one.load.cost(); });
  for (; ranked.size() > partitions_max; ranked.pop_back())
    partitions_.erase(partition_key{ranked.back()->first});
  for (auto* entry : ranked) {
    auto& [key, one] = *entry;
    auto& row = *to.add_partitions();
    row.set_region(key.region.value);
    row.set_partition(key.partition);
    row.set_calls(static_cast<float>(one.load.calls));
    row.set_busy(static_cast<float>(one.load.busy));
    row.set_error(static_cast<float>(one.load.error()));
    row.set_bytes(one.stored_bytes ? *one.stored_bytes
                                   : node.logged_bytes(key));
    row.set_is_new(one.load.windows < windows_until_mature);
    total.set_bytes(total.bytes() + row.bytes());
  }
}

void load_history::add_keys(const load_window& window, boot_time length,
                            proto::NodeLoad& to) {
  std::map<std::pair<partition_key, std::string>, load_sum> sums;
  for (auto& one : window.keys)
    sums[{one.partition, one.key}] = one.load;
  // A key has been idle for as long as its partition was measured without it.
  for (auto& [name, sum] : sums)
    if (auto found = partitions_.find(name.first); found != partitions_.end())
      keys_.try_emplace(name,
                        average{.windows = found->second.load.windows - 1});
  for (auto& [name, load] : keys_)
    load.add(sums[name], length);
  std::erase_if(keys_, [&](auto& one) {
    return one.second.is_idle() || !partitions_.contains(one.first.first);
  });
  decltype(keys_) kept;
  for (auto* entry : costliest(keys_, load_window::keys_max,
                               [](auto& load) { return load.cost(); })) {
    auto& [name, load] = *kept.insert(*entry).first;
    if (kept.size() > keys_max)
      continue;
    auto& row = *to.add_keys();
    row.set_region(name.first.region.value);
    row.set_partition(name.first.partition);
    row.set_key(name.second);
    row.set_calls(static_cast<float>(load.calls));
    row.set_busy(static_cast<float>(load.busy));
    row.set_is_new(load.windows < windows_until_mature);
  }
  keys_ = std::move(kept);
}

proto::NodeLoad load_history::add(const load_window& window, boot_time length,
                                  const node_state& node) {
  for (auto& [key, bytes] : window.stored_bytes)
    partitions_[key].stored_bytes = bytes;
  for (auto& [key, sum] : window.partitions)
    partitions_.try_emplace(key);
  for (auto& [key, one] : partitions_) {
    auto found = window.partitions.find(key);
    one.load.add(found == window.partitions.end() ? load_sum{} : found->second,
                 length);
  }
  other_partitions_.add(window.other_partitions, length);
  std::erase_if(partitions_, [&](auto& entry) {
    auto& [key, one] = entry;
    constexpr std::uint64_t noteworthy_bytes = 64u << 10;
    return !node.runs(key)
           || (one.load.is_idle() && one.stored_bytes.value_or(0) == 0
               && node.logged_bytes(key) < noteworthy_bytes);
  });
  proto::NodeLoad report;
  report_partitions(node, report);
  add_keys(window, length, report);
  return report;
}

// Between its steps, a durable partition waits for commits, and is not busy.
std::optional<proto::Load>
find_saturating_key(const proto::NodeLoad& report,
                    const std::function<bool(partition_key)>& is_backlogged) {
  constexpr float most = 0.8F, busy_min = 0.2F;
  for (auto& key : report.keys()) {
    if (key.is_new() || key.busy() < busy_min)
      continue;
    auto is_dominated = [&](const proto::Load& partition) {
      return partition.region() == key.region()
             && partition.partition() == key.partition()
             && key.busy() >= most * partition.busy();
    };
    if (key.busy() >= most
        || (is_backlogged({region_id{key.region()}, key.partition()})
            && std::ranges::any_of(report.partitions(), is_dominated)))
      return key;
  }
  return std::nullopt;
}

} // namespace troupe
