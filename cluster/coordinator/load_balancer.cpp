#include <troupe/cluster/coordinator/load_balancer.hpp>

#include <algorithm>
#include <cmath>
#include <string>

#include <troupe/cluster/fit.hpp>

namespace troupe {

namespace {

constexpr boot_time round_interval = std::chrono::seconds{2};
constexpr boot_time budget_period = std::chrono::minutes{1};
// Until the nodes have measured a move, all regions would react to its cause.
constexpr boot_time settling_time = std::chrono::seconds{5};
// Seconds per second. A region below this is idle.
constexpr double load_min = 0.02;

std::uint32_t in_microseconds(double seconds) {
  return static_cast<std::uint32_t>(std::min(seconds, 1000.0) * 1e6);
}

std::string in_percent(double fraction) {
  return std::to_string(std::llround(100 * fraction)) + " %";
}

/// Each node's load, relative to its weighted share of the total.
std::map<node_id, double> shares_of(const placement_input& in) {
  std::map<node_id, double> load;
  for (auto& one : in.partitions)
    load[one.owner] += one.weight;
  double total = 0, capacity = 0;
  for (auto& node : in.nodes)
    if (takes_partitions(in, node)) {
      total += load[node.id] += static_cast<double>(node.other_load);
      capacity += node.weight;
    }
  for (auto& node : in.nodes)
    load[node.id] *= capacity / total / std::max(node.weight, 1u);
  return load;
}

} // namespace

bool load_balancer::is_due(boot_time now) {
  if (now < std::max(next_round_, settles_at_))
    return false;
  next_round_ = now + round_interval;
  return true;
}

void load_balancer::moved(boot_time now, partition_key key) {
  auto& spent = spent_[key.region];
  while (!spent.empty() && now - spent.front().at >= budget_period)
    spent.pop_front();
  spent.push_back({now, table_.of(now, key).bytes});
  settles_at_ = now + settling_time;
}

void load_balancer::measure(boot_time now, region_id region,
                            placement_input& in) const {
  double total = 0;
  for (auto& one : in.partitions)
    total += table_.of(now, {region, one.partition}).cost();
  in.is_measured = total >= load_min;
  if (!in.is_measured)
    return;
  // A hundredth of the load is spread evenly, so that idle partitions are too.
  auto base = 1
              + in_microseconds(total / 100
                                / static_cast<double>(in.partitions.size()));
  for (auto& one : in.partitions) {
    auto load = table_.of(now, {region, one.partition});
    one.weight = base + in_microseconds(load.cost());
    one.weight_error = in_microseconds(load.error);
  }
  for (auto& node : in.nodes) {
    auto load = table_.beside(now, node.id, region);
    node.other_load = in_microseconds(load.cost());
    node.other_load_error = in_microseconds(load.error);
  }
}

// The heaviest moves go first. One move per period is always affordable.
std::vector<planned_move>
load_balancer::affordable(boot_time now, region_id region,
                          std::vector<planned_move> moves,
                          load_strategy::options limits) const {
  std::uint64_t count = 0, bytes = 0;
  if (auto found = spent_.find(region); found != spent_.end())
    for (auto& one : found->second)
      if (now - one.at < budget_period) {
        ++count;
        bytes += one.bytes;
      }
  auto load_of = [&](const planned_move& move) {
    return table_.of(now, {region, move.partition});
  };
  std::ranges::stable_sort(moves, std::greater{},
                           [&](auto& move) { return load_of(move).cost(); });
  std::vector<planned_move> out;
  for (auto& move : moves) {
    auto size = load_of(move).bytes;
    if (count >= limits.moves_per_minute
        || (count > 0 && bytes + size > limits.mib_per_minute << 20))
      continue;
    ++count;
    bytes += size;
    out.push_back(move);
  }
  return out;
}

plan_result load_balancer::plan(boot_time now, region_id region,
                                placement_input in,
                                const load_strategy& strategy) const {
  measure(now, region, in);
  auto result = make_plan(in, strategy);
  auto* plan = std::get_if<placement_plan>(&result);
  if (!plan || !in.is_measured)
    return result;
  // Moves off a leaving node, or towards a required label, have no budget.
  std::vector<planned_move> optional;
  std::erase_if(plan->moves, [&](const planned_move& move) {
    auto* from = find_node(in, move.from);
    auto wants = in.partitions[move.partition].wants;
    if (!from || !takes_partitions(in, *from)
        || fit_of(*find_node(in, move.to), wants) < fit_of(*from, wants))
      return false;
    optional.push_back(move);
    plan->owners[move.partition] = move.from;
    return true;
  });
  if (now < settles_at_ || optional.empty())
    return result;
  auto limits = strategy.limits();
  if (limits.moves_per_minute == 0)
    limits.moves_per_minute =
        std::max<std::size_t>(60, in.partitions.size() / 10);
  auto shares = shares_of(in);
  for (auto& move : affordable(now, region, std::move(optional), limits)) {
    auto load = table_.of(now, {region, move.partition});
    plan->moves.push_back(move);
    plan->owners[move.partition] = move.to;
    plan->reasons[move.partition] =
        "load: " + find_node(in, move.from)->name + " has "
        + in_percent(shares[move.from]) + " of its share, "
        + find_node(in, move.to)->name + " has " + in_percent(shares[move.to])
        + "; the partition is " + in_percent(load.busy) + " busy with "
        + std::to_string(std::llround(load.calls)) + " calls/s";
  }
  return result;
}

} // namespace troupe
