#pragma once

#include <troupe/cluster/node/command_client.hpp>

namespace troupe {

/// Tells the leader that this node is up and which regions it has, until the
/// map shows both.
class announcer {
public:
  announcer(node_context& node, command_client& commands)
      : node_(node), commands_(commands) {}

  void announce(region_settings settings, bool hosts, durability_choice choice);
  /// The map lists this node as a host of a region that its program lacks.
  void renounce(boot_time now, const region_record& region);
  std::vector<std::string> unannounced() const;
  void hears_of(node_id id) { heard_of_.insert(id); }

  void announce_all(boot_time now);
  /// The next `announce_all` does not wait for its interval.
  void hurry() { announce_at_ = boot_time{0}; }
  bool is_hurried() const { return announce_at_ == boot_time{0}; }
  void nodes_or_regions_changed() { all_announced_ = false; }
  void forget_deleted();

  void answered(boot_time now, const proto::MapCommand& said,
                const proto::CommandReply& reply);
  /// For a reply that no command awaits.
  void knock_answered(const proto::CommandReply& reply);

private:
  struct announcement {
    region_settings settings;
    bool hosts = false;
    bool refused = false;
    bool stray = false; // not the program's: that this node does not host it
    region_id of = {};  // unless it hosts it: the region is not made again
    durability_choice choice = durability_choice::stated;

    bool takes_any_durability() const {
      return !hosts && choice == durability_choice::missing;
    }
  };

  void knock();
  proto::CommandRequest node_up() const;

  node_context& node_;
  command_client& commands_;
  const std::uint64_t knock_id_ = commands_.next_id(); // of all knocks
  std::map<std::string, announcement> announced_;
  mutable bool all_announced_ = false; // until nodes or regions change
  boot_time announce_at_{0};
  std::set<node_id> heard_of_; // until it is up
  node_id knocked_;            // last
  node_id knock_at_;           // somebody named it as the leader
};

} // namespace troupe
