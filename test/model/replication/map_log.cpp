#include "map_log.hpp"

#include <utility>
#include <vector>

#include <troupe/cluster/map/codec.hpp>

namespace troupe::model {

namespace {

std::string say(const proto::Keepers& x) {
  std::string out;
  for (auto node : x.nodes())
    out += name_of(node_id{node});
  if (x.learner())
    out += ", " + name_of(node_id{x.learner()}) + " learns";
  return out;
}

std::string say(const proto::MapEntry& entry) {
  std::string out;
  for (auto& one : entry.commands()) {
    if (!out.empty())
      out += ", ";
    if (one.has_node_up())
      out += name_of(node_id{one.node_up().node()}) + " is up";
    if (one.has_node_down())
      out += name_of(node_id{one.node_down().node()}) + " is lost";
    for (auto& row : one.assign().rows())
      out += "starting at " + name_of(node_id{row.node()});
    for (auto& row : one.started().rows())
      out += "running at epoch " + std::to_string(row.epoch());
    for (auto& row : one.keep().rows())
      out += "kept by " + say(row.keepers());
  }
  return out;
}

} // namespace

map_log::map_log() {
  std::vector<founder> founders;
  for (std::uint64_t i = 1; i <= node_count; ++i)
    founders.push_back({node_id{i}, "u" + std::to_string(i),
                        name_of(node_id{i}), name_of(node_id{i}) + ":1"});
  entries_.emplace_back(); // 0 is no log
  auto map = shard_map::found("c", founders, log_index{1}, 0);
  proto::MapEntry up;
  for (std::uint64_t i = 1; i <= node_count; ++i) {
    auto& node = *up.add_commands()->mutable_node_up();
    node.set_node(i);
    node.set_incarnation(1);
    node.set_boot_id(1);
    node.set_weight(100);
    node.set_keeps_disk(true);
    auto& host = *up.add_commands()->mutable_announce_region();
    host.set_node(i);
    host.set_incarnation(1);
    host.mutable_settings()->set_name("r");
    host.mutable_settings()->set_partitions(1);
    host.mutable_settings()->set_durability(1);
    host.set_hosts(true);
  }
  (void)map.apply(log_index{2}, up);
  add(0, std::move(map), "");
}

log_ref map_log::add(log_ref before, shard_map map, std::string label) {
  auto& a = *map.find(the_key);
  auto bytes = [&] {
    proto::Assignment out;
    to_proto(a, out);
    out.set_version(0);
    return out.SerializeAsString();
  }();
  auto [row, fresh] =
      row_numbers_.insert({bytes, static_cast<std::uint32_t>(rows_.size())});
  if (fresh)
    rows_.push_back(a);
  digester d;
  d.add(row->second, map.version());
  for (auto& [id, node] : map.nodes())
    d.add(node.liveness, node.incarnation);
  auto at = map.version();
  entries_.push_back(
      {before, at, std::move(map), std::move(label), row->second, d.get()});
  return static_cast<log_ref>(entries_.size() - 1);
}

log_ref map_log::next(log_ref log, log_ref applied) const {
  while (at(log).before != applied)
    log = at(log).before;
  return log;
}

log_ref map_log::append(log_ref to, const proto::MapEntry& what) {
  auto key = std::to_string(to) + ":" + what.SerializeAsString();
  auto [known, fresh] = numbers_.insert({std::move(key), 0});
  if (!fresh)
    return known->second;
  auto map = at(to).map;
  auto done = map.apply(log_index{map.version().value + 1}, what);
  if (done.partitions.empty() && !done.nodes)
    return 0;
  return known->second = add(to, std::move(map), say(what));
}

} // namespace troupe::model
