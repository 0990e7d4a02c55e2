#pragma once

#include <chrono>
#include <ctime>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <troupe/cluster/node/node_core.hpp>

namespace troupe {

/// Many whole nodes with all their partitions, in one thread and in virtual
/// time. Disks, links and actors take none.
class crowd {
public:
  explicit crowd(std::uint64_t founders, std::uint64_t regions,
                 std::uint32_t partitions, cluster_settings settings = {})
      : settings_(settings), regions_(regions), partitions_(partitions) {
    std::vector<founder> all;
    raft::snapshot_meta start{log_index{1}, raft::term{1}, {}};
    for (std::uint64_t id = 1; id <= founders; ++id) {
      auto name = "n" + std::to_string(id);
      all.push_back({node_id{id}, name, name, name});
      if (id <= 5)
        start.conf.voters.push_back(node_id{id});
      else
        start.conf.learners.push_back(node_id{id});
    }
    proto::MapSnapshot map;
    shard_map::found("c", all, start.index).save(map);
    node_recovered disk;
    disk.log.snapshot = start;
    disk.log.hard = {raft::term{1}, {}, start.index};
    disk.snapshot =
        std::make_shared<const std::string>(map.SerializeAsString());
    for (std::uint64_t id = 1; id <= founders; ++id)
      add(id, disk);
  }

  /// Passes time until `check` says so. False: that took longer than `limit`.
  template <class F>
  bool reach(std::chrono::seconds limit, F check) {
    for (auto end = now_ + limit; now_ < end;) {
      if (check())
        return true;
      tick();
    }
    return check();
  }

  void kill(std::uint64_t id) {
    settle(); // what it sent is on its way
    cores_.erase(id);
  }

  node_core& node(std::uint64_t id) { return *cores_.at(id); }
  /// One that leads, and can.
  node_core* leader() {
    for (auto& [id, core] : cores_)
      if (core->leadership().role == raft::role::leader
          && core->leadership().caught_up)
        return core.get();
    return nullptr;
  }
  /// All partitions run, on nodes that live.
  bool all_run() {
    auto* lead = leader();
    if (!lead || lead->map().regions().size() != regions_)
      return false;
    for (auto& [id, region] : lead->map().regions()) {
      if (region.partitions.size() != partitions_)
        return false;
      for (auto& a : region.partitions)
        if (a.stage != stage::running || cores_.count(a.owner.value) == 0)
          return false;
    }
    return true;
  }

  boot_time now() const { return now_; }
  /// Nodes that were taken for lost, by name.
  const std::set<std::string>& lost() const { return lost_; }
  /// The longest that one node was busy with one thing, of processor time.
  std::chrono::microseconds longest_turn() const { return longest_; }
  std::chrono::microseconds busy() const { return busy_; }
  std::uint64_t frames() const { return frames_; }

private:
  struct frame {
    std::uint64_t from;
    send_frame what;
  };

  void add(std::uint64_t id, const node_recovered& disk) {
    node_config config;
    config.self = node_id{id};
    config.started = incarnation{5};
    config.boot_id = id * 100 + 1;
    config.seed = id;
    config.name = config.address = "n" + std::to_string(id);
    config.settings = settings_;
    auto& core = *(cores_[id] = std::make_unique<node_core>(std::move(config),
                                                            disk, now_));
    for (std::uint64_t r = 1; r <= regions_; ++r) {
      region_settings region;
      region.name = "r" + std::to_string(r);
      region.partitions = partitions_;
      core.announce(std::move(region), true);
    }
  }

  void tick() {
    now_ += settings_.tick;
    for (auto& [id, core] : cores_)
      turn(*core, [&, &core = core] { core->tick(now_, 0); });
    settle();
  }

  static std::chrono::microseconds processor_time() {
    timespec t{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return std::chrono::microseconds{t.tv_sec * 1'000'000 + t.tv_nsec / 1000};
  }
  template <class F>
  void turn(node_core& core, F f) {
    auto begun = processor_time();
    f();
    auto took = processor_time() - begun;
    core.took(took);
    busy_ += took;
    longest_ = std::max(longest_, took);
  }

  void settle() {
    for (bool more = true; more;) {
      more = false;
      for (auto& [id, core] : cores_)
        for (auto& effect : core->take()) {
          more = true;
          std::visit(
              [&, id = id, &core = *core](auto& x) { perform(id, core, x); },
              effect);
        }
      for (; !wire_.empty(); more = true) {
        auto one = std::move(wire_.front());
        wire_.pop_front();
        ++frames_;
        if (auto to = cores_.find(one.what.to.value); to != cores_.end())
          turn(*to->second, [&] {
            to->second->receive(now_, node_id{one.from}, one.what.kind,
                                one.what.bytes);
          });
      }
    }
  }

  template <class Effect>
  void perform(std::uint64_t id, node_core& core, Effect& x) {
    if constexpr (std::is_same_v<Effect, persist>)
      turn(core, [&] { core.persisted(now_, x.batch.id); });
    else if constexpr (std::is_same_v<Effect, save_snapshot>)
      core.snapshot_saved(x.meta.index);
    else if constexpr (std::is_same_v<Effect, store_snapshot>)
      core.snapshot_stored(now_, x.meta.index);
    else if constexpr (std::is_same_v<Effect, send_frame>)
      wire_.push_back({id, std::move(x)});
    else if constexpr (std::is_same_v<Effect, start_actor>)
      turn(core, [&] { core.actor_started(now_, x.key, x.epoch); });
    else if constexpr (std::is_same_v<
                           Effect,
                           stop_actor> || std::is_same_v<Effect, kill_actor>)
      turn(core, [&] {
        core.actor_stopped(now_, x.key, x.epoch, partition_state{});
      });
    else if constexpr (std::is_same_v<Effect, keep_on_disk>)
      core.state_kept(now_, x.key, x.epoch);
    else if constexpr (std::is_same_v<Effect, happened>)
      for (auto& event : x.events)
        if (event.kind() == proto::EVENT_KIND_NODE_DOWN)
          lost_.insert(event.node_name());
  }

  cluster_settings settings_;
  std::uint64_t regions_;
  std::uint32_t partitions_;
  boot_time now_ = std::chrono::seconds{10};
  std::map<std::uint64_t, std::unique_ptr<node_core>> cores_;
  std::deque<frame> wire_;
  std::set<std::string> lost_;
  std::chrono::microseconds longest_{0};
  std::chrono::microseconds busy_{0};
  std::uint64_t frames_ = 0;
};

} // namespace troupe
