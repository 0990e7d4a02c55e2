#pragma once

#include <algorithm>
#include <map>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Members whose log stands still while the leader's grows: their disk hangs,
/// or nothing of the leader's log reaches them. No echo extends their lease any
/// more [INV-LEASE-2], so what they say of being there counts for nothing.
///
/// Threads: none of its own.
class still_logs {
public:
  explicit still_logs(const cluster_settings& settings)
      : patience_(settings.lease) {}

  /// The member `has` so much of what is `committed`; `moved`: when a snapshot
  /// on its way there last went on.
  void look(boot_time now, node_id member, log_index has, log_index committed,
            boot_time moved) {
    auto& one = all_[member];
    if (has >= committed)
      one.behind = boot_time::max();
    else if (has > one.has || one.behind == boot_time::max())
      one.behind = now;
    else
      one.behind = std::max(one.behind, moved);
    one.has = has;
    one.looked = now;
  }

  bool has(node_id member, boot_time now) const {
    auto i = all_.find(member);
    return i != all_.end() && i->second.behind < now
           && now - i->second.behind > patience_;
  }

  /// Those that were not looked at `now` are no members any more, and may ask
  /// to be again.
  void forget_others(boot_time now) {
    std::erase_if(all_, [&](auto& kv) { return kv.second.looked != now; });
  }
  void clear() { all_.clear(); }

private:
  struct progress {
    log_index has;
    boot_time looked{0};
    boot_time behind = boot_time::max(); // without moving, since then
  };

  boot_time patience_;
  std::map<node_id, progress> all_;
};

} // namespace troupe
