#include <troupe/cluster/node/peers.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

namespace {

// Who joins has the last start of an earlier bearer of its id in the map, which
// may have said goodbye.
incarnation least_start(const node_record& node) {
  bool inherited = node.liveness == liveness::joining && node.incarnation;
  return incarnation{node.incarnation.value + (inherited ? 1 : 0)};
}

} // namespace

std::vector<link::peer_address> peers::update(boot_time now,
                                              const shard_map& map, bool up) {
  std::vector<link::peer_address> out;
  auto before = std::exchange(linked_, {});
  auto link = [&](link::peer_address to) {
    if (auto least = least_.find(to.id); !up && least != least_.end())
      to.incarnation = std::max(to.incarnation, least->second);
    linked_.insert(to.id);
    ends_.erase(to.id);
    out.push_back(std::move(to));
  };
  for (auto i = heard_.begin(); i != heard_.end();) {
    auto& [id, heard] = *i;
    auto* node = map.node(id);
    bool same =
        node && node->uuid == heard.uuid && node->liveness != liveness::left;
    bool lacks = !same && !up && !heard.mapped;
    heard.mapped = same;
    if (lacks)
      link({id, {}, heard.address});
    i = same || lacks ? std::next(i) : heard_.erase(i);
  }
  for (auto& [id, node] : map.nodes()) {
    if (id == self_ || node.liveness == liveness::removed
        || node.liveness == liveness::left || linked_.contains(id))
      continue;
    auto heard = heard_.find(id);
    bool moved =
        heard != heard_.end() && heard->second.known == node.incarnation;
    link({id, least_start(node), moved ? heard->second.address : node.address});
  }
  for (auto id : before)
    if (linked_.count(id) == 0) {
      auto* node = map.node(id);
      bool left = node && node->liveness == liveness::left;
      ends_[id] = left ? now + farewell_ : now;
    }
  return out;
}

std::vector<node_id> peers::let_go(boot_time now) {
  std::vector<node_id> out;
  std::erase_if(ends_, [&](auto& one) {
    if (one.second <= now)
      out.push_back(one.first);
    return one.second <= now;
  });
  return out;
}

void peers::listens(const node_record& node, std::string address) {
  heard_[node.id] = {node.uuid, node.incarnation, std::move(address), true};
}

void peers::is_member(node_id id, std::string uuid, std::string address) {
  if (id != self_)
    heard_[id] = {std::move(uuid), {}, std::move(address)};
}

std::optional<link::refusal>
refuse_stranger(const link::identity& who, const node_record* known, bool up) {
  if (!known)
    return std::nullopt;
  auto same_byte = [](char a, std::uint8_t b) {
    return static_cast<std::uint8_t>(a) == b;
  };
  auto& uuid = known->uuid;
  bool other = !uuid.empty()
               && !std::equal(uuid.begin(), uuid.end(), who.uuid.begin(),
                              who.uuid.end(), same_byte);
  if (known->liveness != liveness::removed && !other)
    return std::nullopt;
  // A newer start under another uuid may be the next bearer of the id, of whom
  // the map does not know yet: it has to ask again, not to end. With an empty
  // log it would vote in the name of the last one. Once it is up it has the
  // entries that removed that one, and may be the leader that is to send them
  // here.
  bool replaced = !other || who.incarnation <= known->incarnation;
  if (!replaced && up)
    return std::nullopt;
  return link::refusal{
      link::refusal_code::owner,
      "'" + who.name + "' is not node " + std::to_string(who.node.value)
          + " here",
      static_cast<std::uint32_t>(replaced ? errc::foreign_node : errc::none)};
}

} // namespace troupe
