#pragma once

#include <algorithm>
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
/// time. Disks and actors take none.
class crowd {
public:
  /// The time for which a node is busy, while its further input waits.
  struct costs {
    boot_time frame{}; // sent or received
    boot_time byte{};
    bool has_processor_time = false; // which differs between runs
  };

  /// The cost of a frame was measured with 40 real nodes.
  static constexpr costs real_links{std::chrono::microseconds{16}, boot_time{1},
                                    false};

  costs spends;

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
    inputs_.erase(id);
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

  /// No node's clock is later, if work takes no time.
  boot_time now() const { return now_; }
  /// Nodes that were taken for lost, by name.
  const std::set<std::string>& lost() const { return lost_; }
  /// The longest that one node was busy with one thing, of processor time.
  std::chrono::microseconds longest_turn() const { return longest_; }
  std::chrono::microseconds busy() const { return busy_; }
  std::size_t elections() const { return terms_.size(); }

private:
  struct input {
    boot_time at;
    std::uint64_t from = 0; // 0: a tick
    send_frame what{};
  };

  struct input_queue {
    std::deque<input> waiting;
    bool has_tick = false;
    boot_time clock{}; // the end of the node's last work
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
      if (auto& to = inputs_[id]; !std::exchange(to.has_tick, true))
        to.waiting.push_back({now_});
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
    auto& clock = inputs_[core.config().self.value].clock;
    f(clock = std::max(clock, now_));
    auto took = processor_time() - begun;
    core.took(took);
    busy_ += took;
    clock += spends.has_processor_time ? took : boot_time{};
    longest_ = std::max(longest_, took);
  }

  // Runs the input that begins before the next tick. Short steps keep the
  // nodes' clocks close together.
  void settle() {
    auto step = spends.frame > boot_time{} ? std::chrono::milliseconds{1}
                                           : settings_.tick;
    for (auto end = now_ + step; end <= now_ + settings_.tick; end += step)
      for (bool more = true; std::exchange(more, false);)
        for (auto& [id, core] : cores_)
          more = work(id, *core, end) || more;
  }

  bool work(std::uint64_t id, node_core& core, boot_time end) {
    auto& own = inputs_[id];
    for (bool has_worked = false;; has_worked = true) {
      for (auto effects = core.take(); !effects.empty();
           effects = core.take()) {
        has_worked = true;
        for (auto& effect : effects)
          std::visit([&](auto& x) { perform(id, core, x); }, effect);
      }
      if (own.waiting.empty()
          || std::max(own.clock, own.waiting.front().at) >= end)
        return has_worked;
      auto next = std::move(own.waiting.front());
      own.waiting.pop_front();
      own.clock = std::max(own.clock, next.at);
      own.has_tick = own.has_tick && next.from != 0;
      turn(core, [&](boot_time at) {
        if (next.from == 0)
          return core.tick(at, 0);
        core.receive(at, node_id{next.from}, next.what.kind, next.what.bytes);
        own.clock += cost_of(next.what);
      });
      if (auto& leads = core.leadership(); leads.role == raft::role::leader)
        terms_.insert(leads.term);
    }
  }

  boot_time cost_of(const send_frame& frame) const {
    return spends.frame + spends.byte * std::ssize(frame.bytes);
  }

  void send(std::uint64_t from, send_frame frame) {
    auto at = inputs_[from].clock += cost_of(frame);
    auto to = inputs_.find(frame.to.value);
    if (to == inputs_.end())
      return;
    auto& waiting = to->second.waiting;
    waiting.insert(std::ranges::upper_bound(waiting, at, {}, &input::at),
                   {at, from, std::move(frame)});
  }

  template <class Effect>
  void perform(std::uint64_t id, node_core& core, Effect& x) {
    if constexpr (std::is_same_v<Effect, persist>)
      turn(core, [&](boot_time at) { core.persisted(at, x.batch.id); });
    else if constexpr (std::is_same_v<Effect, save_snapshot>)
      core.snapshot_saved(x.meta.index);
    else if constexpr (std::is_same_v<Effect, store_snapshot>)
      core.snapshot_stored(inputs_[id].clock, x.meta.index);
    else if constexpr (std::is_same_v<Effect, send_frame>)
      send(id, std::move(x));
    else if constexpr (std::is_same_v<Effect, start_actor>)
      turn(core, [&](boot_time at) { core.actor_started(at, x.key, x.epoch); });
    else if constexpr (std::is_same_v<
                           Effect,
                           stop_actor> || std::is_same_v<Effect, kill_actor>)
      turn(core, [&](boot_time at) {
        core.actor_stopped(at, x.key, x.epoch, partition_state{});
      });
    else if constexpr (std::is_same_v<Effect, keep_on_disk>)
      core.state_kept(inputs_[id].clock, x.key, x.epoch);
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
  std::map<std::uint64_t, input_queue> inputs_;
  std::set<raft::term> terms_; // that had a leader
  std::set<std::string> lost_;
  std::chrono::microseconds longest_{0};
  std::chrono::microseconds busy_{0};
};

} // namespace troupe
