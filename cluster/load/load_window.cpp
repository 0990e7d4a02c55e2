#include <troupe/cluster/load/load_window.hpp>

#include <algorithm>

namespace troupe {

void load_window::add(partition_key partition, std::string_view key,
                      load_sum more) {
  auto add_to = [&](load_sum& sum) {
    sum.calls += more.calls;
    sum.time += more.time;
  };
  if (partitions.size() >= partitions_max && !partitions.contains(partition))
    return add_to(other_partitions);
  add_to(partitions[partition]);
  if (key.empty())
    return;
  auto hash = std::hash<std::string_view>{}(key) + partition.region.value;
  auto found = std::ranges::find(keys, hash, &counted_key::hash);
  if (found == keys.end()) {
    found = keys.size() < keys_max
                ? keys.emplace(keys.end())
                : std::ranges::min_element(keys, {}, &counted_key::rank);
    found->hash = hash;
    found->partition = partition;
    found->key = key;
    found->load = {};
  }
  add_to(found->load);
  found->rank += more.cost();
}

} // namespace troupe
