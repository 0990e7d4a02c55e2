#include <troupe/cluster/coordinator/load_table.hpp>

#include <algorithm>
#include <cmath>

#include <troupe/cluster/load/load_window.hpp>

namespace troupe {

namespace {

// Long enough for a failover, and for the new owner's first measurements.
constexpr boot_time measurement_lifetime = std::chrono::seconds{10};

float sane(float x) {
  return std::isfinite(x) ? std::max(x, 0.0F) : 0;
}

load_table::measurement measurement_of(const proto::Load& row,
                                       node_id node = {}, boot_time now = {}) {
  return {sane(row.calls()),
          sane(row.busy()),
          sane(row.error()),
          row.bytes(),
          node,
          now + measurement_lifetime};
}

proto::Load row_of(const load_table::measurement& from, const shard_map& map) {
  proto::Load row;
  row.set_calls(from.calls);
  row.set_busy(from.busy);
  row.set_bytes(from.bytes);
  row.set_node_name(map.name_of(from.node));
  return row;
}

} // namespace

double load_table::measurement::cost() const {
  return busy + calls * std::chrono::duration<double>{call_overhead}.count();
}

void load_table::add(boot_time now, node_id from, const proto::NodeLoad& report,
                     const shard_map& map) {
  auto& node =
      nodes_[from] = {measurement_of(report.total(), from, now),
                      {},
                      {report.keys().begin(), report.keys().end()},
                      {report.troubles().begin(), report.troubles().end()}};
  for (auto& row : report.partitions()) {
    partition_key key{region_id{row.region()}, row.partition()};
    auto next = measurement_of(row, from, now);
    auto& sum = node.listed[key.region];
    sum.calls += next.calls;
    sum.busy += next.busy;
    sum.error = std::hypot(sum.error, next.error);
    auto* a = map.find(key);
    if (!a || a->owner != from)
      continue;
    auto& all = partitions_[key.region];
    all.resize(std::max<std::size_t>(all.size(), key.partition + 1));
    auto& known = all[key.partition];
    if (row.is_new() && known.expires > now && known.node != from) {
      known.expires = next.expires;
      continue;
    }
    known = next;
    if (row.is_new()) // one or two windows say nothing about their variance
      known.error = static_cast<float>(known.cost());
  }
}

auto load_table::of(boot_time now, partition_key key) const -> measurement {
  auto found = partitions_.find(key.region);
  if (found == partitions_.end() || key.partition >= found->second.size())
    return {};
  auto& one = found->second[key.partition];
  return one.expires > now ? one : measurement{};
}

auto load_table::beside(boot_time now, node_id node, region_id region) const
    -> measurement {
  auto found = nodes_.find(node);
  if (found == nodes_.end() || found->second.total.expires <= now)
    return {.node = node};
  auto rest = found->second.total;
  if (auto own = found->second.listed.find(region);
      own != found->second.listed.end()) {
    auto& part = own->second;
    rest.calls = sane(rest.calls - part.calls);
    rest.busy = sane(rest.busy - part.busy);
    rest.error =
        std::sqrt(sane(rest.error * rest.error - part.error * part.error));
  }
  return rest;
}

std::uint64_t load_table::stored_bytes(boot_time now, region_id region) const {
  std::uint64_t sum = 0;
  if (auto found = partitions_.find(region); found != partitions_.end())
    for (auto& one : found->second)
      sum += one.expires > now ? one.bytes : 0;
  return sum;
}

proto::LoadSummary load_table::summary(boot_time now,
                                       const proto::LoadRequest& request,
                                       const shard_map& map) const {
  struct item {
    partition_key key;
    measurement load;
    const std::string* entity;
  };
  auto is_wanted = [&](partition_key key) {
    return map.find(key)
           && (request.region().empty()
               || map.region(key.region)->settings.name == request.region());
  };
  auto add_first = [&](std::vector<item> all, auto& to) {
    auto end = all.begin()
               + std::min<std::ptrdiff_t>(request.limit(), std::ssize(all));
    std::ranges::partial_sort(all, end, std::greater{}, [](auto& one) {
      return std::pair{one.load.cost(), one.load.bytes};
    });
    for (auto one = all.begin(); one != end; ++one) {
      auto& row = *to.Add() = row_of(one->load, map);
      row.set_region_name(map.region(one->key.region)->settings.name);
      row.set_partition(one->key.partition);
      row.set_node_name(map.name_of(map.find(one->key)->owner));
      if (one->entity)
        row.set_key(*one->entity);
    }
  };
  proto::LoadSummary out;
  std::vector<item> partitions, keys;
  for (auto& [id, node] : map.nodes())
    if (node.liveness == liveness::up)
      *out.add_nodes() = row_of(beside(now, id, {}), map);
  for (auto& [id, all] : partitions_)
    for (partition_id p = 0; p < all.size(); ++p)
      if (all[p].expires > now && is_wanted({id, p}))
        partitions.push_back({{id, p}, all[p], nullptr});
  for (auto& [id, node] : nodes_)
    for (auto& row : node.keys)
      if (partition_key key{region_id{row.region()}, row.partition()};
          node.total.expires > now && is_wanted(key)
          && map.find(key)->owner == id)
        keys.push_back({key, measurement_of(row, id), &row.key()});
  for (auto& [id, node] : nodes_)
    for (auto& row : node.troubles)
      if (region_id region{row.region()};
          node.total.expires > now && is_wanted({region, row.partition()})) {
        auto& added = *out.add_troubles() = row;
        added.set_region_name(map.region(region)->settings.name);
        added.set_node_name(map.name_of(id));
      }
  auto& troubles = *out.mutable_troubles();
  std::stable_sort(
      troubles.pointer_begin(), troubles.pointer_end(),
      [](auto* x, auto* y) { return x->messages() > y->messages(); });
  while (std::cmp_greater(troubles.size(), request.limit()))
    troubles.RemoveLast();
  add_first(std::move(partitions), *out.mutable_partitions());
  add_first(std::move(keys), *out.mutable_keys());
  return out;
}

} // namespace troupe
