// The time that one move costs a node with an observer: three new views, their
// messages, and a handler that looks up the owner. Changing the map is not
// timed.
//
//   bench_observer
#include <cstdio>
#include <random>

#include <caf/scoped_actor.hpp>

#include <troupe/cluster/map/shard_map.hpp>

#include "three_nodes.hpp"

namespace {

using namespace troupe;
using compare::steady_clock;

class observed_map {
public:
  observed_map(caf::actor_system& system, std::uint32_t partitions)
      : observer_(system), partitions_(partitions) {
    for (std::uint64_t node : {1, 2}) {
      proto::MapCommand up, announce;
      up.mutable_node_up()->set_node(node);
      up.mutable_node_up()->set_incarnation(1);
      up.mutable_node_up()->set_weight(100);
      apply(up);
      auto& region = *announce.mutable_announce_region();
      region.set_node(node);
      region.set_incarnation(1);
      region.set_hosts(true);
      region.mutable_settings()->set_name("r");
      region.mutable_settings()->set_partitions(partitions);
      region.mutable_settings()->set_strategy("balanced");
      apply(announce);
    }
    for (partition_id p = 0; p < partitions; ++p)
      for (auto step : {step::assign, step::start})
        apply(command_for(step, p));
    view_ = cluster_view{map_};
    feed_.publish(view_, {});
    feed_.add_observer(observer_);
    observer_->receive([](const cluster_view&, const event&) {});
  }
  ~observed_map() { feed_.end(); }

  /// Nanoseconds for each move of a random partition.
  double measure(int moves) {
    steady_clock::duration spent{};
    for (int i = 0; i < moves; ++i) {
      auto p = static_cast<partition_id>(random_() % partitions_);
      for (auto step : {step::pause, step::assign, step::start}) {
        auto changes = apply(command_for(step, p));
        if (changes.events.size() != 1)
          compare::fail("a step of a move must give one event");
        auto began = steady_clock::now();
        view_ = *view_.after(map_, changes);
        feed_.publish(view_, changes.events);
        observer_->receive([](const cluster_view& now, const event& cause) {
          if (!now.owner(cause.region(), cause.partition()))
            compare::fail("the partition has no owner");
        });
        spent += steady_clock::now() - began;
      }
    }
    return static_cast<double>(spent / std::chrono::nanoseconds{moves});
  }

private:
  enum class step { pause, assign, start };

  proto::MapCommand command_for(step next, partition_id p) const {
    proto::MapCommand command;
    auto& row =
        *(next == step::pause    ? command.mutable_pause()->add_rows()
          : next == step::assign ? command.mutable_assign()->add_rows()
                                 : command.mutable_started()->add_rows());
    auto& now = *map_.find({region_id{1}, p});
    row.set_region(1);
    row.set_partition(p);
    row.set_epoch(now.epoch.value);
    row.set_node(next == step::start    ? now.owner.value
                 : now.owner.value == 1 ? 2
                                        : 1);
    return command;
  }

  applied apply(const proto::MapCommand& command) {
    proto::MapEntry entry;
    *entry.add_commands() = command;
    auto changes = map_.apply(log_index{map_.version().value + 1}, entry);
    if (auto& why = changes.results.front().refused)
      compare::fail(why.detail);
    return changes;
  }

  caf::scoped_actor observer_;
  std::uint32_t partitions_;
  shard_map map_ = shard_map::found(
      "cluster",
      {{node_id{1}, "1", "n1", "a:1"}, {node_id{2}, "2", "n2", "a:2"}},
      log_index{1});
  cluster_view view_;
  view_feed feed_;
  std::minstd_rand random_;
};

} // namespace

int main() {
  caf::actor_system_config config;
  caf::actor_system system{config.load<troupe::module>()};
  observed_map small{system, 64}, large{system, 16384};
  std::vector<double> small_ns, large_ns, ratios;
  for (int round = 0; round < 9; ++round) {
    small_ns.push_back(small.measure(10'000));
    large_ns.push_back(large.measure(10'000));
    ratios.push_back(large_ns.back() / small_ns.back());
  }
  std::printf("| Partitions | One move, us | Relative |\n|---|---:|---:|\n"
              "| 64 | %.1f | 1.00 |\n| 16,384 | %.1f | %.2f |\n",
              compare::median(small_ns) / 1000,
              compare::median(large_ns) / 1000, compare::median(ratios));
}
