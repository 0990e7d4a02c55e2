// The time that the leader needs to plan one region by measured load.
//
//   bench_planner [NODES PARTITIONS]      default: 300 100000
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <random>

#include <troupe/cluster/placement/planner.hpp>

using namespace troupe;

static void report(const char* label, placement_input& in, const char* name) {
  auto strategy = std::get<placement_strategy_ptr>(make_strategy(name));
  auto began = std::chrono::steady_clock::now();
  auto plan = std::get<placement_plan>(make_plan(in, *strategy));
  std::chrono::duration<double, std::milli> took =
      std::chrono::steady_clock::now() - began;
  double highest = 0, sum = 0;
  for (auto& one : plan.loads) {
    sum += static_cast<double>(one.weight);
    highest = std::max(highest, static_cast<double>(one.weight));
  }
  std::cout << name << ", " << label << ": " << took.count() << " ms, "
            << plan.moves.size() << " moves, the busiest node at "
            << highest * static_cast<double>(in.nodes.size()) / sum
            << " times the mean\n";
  for (auto& one : in.partitions)
    one.owner = plan.owners[one.partition];
}

int main(int argc, char** argv) {
  auto nodes = argc > 2 ? std::strtoul(argv[1], nullptr, 10) : 300;
  auto partitions = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 100'000;
  placement_input in;
  in.is_measured = true;
  for (std::uint64_t id = 1; id <= nodes; ++id)
    in.nodes.emplace_back().id = node_id{id};
  std::minstd_rand random{1};
  for (partition_id p = 0; p < partitions; ++p) {
    auto& one = in.partitions.emplace_back();
    one.partition = p;
    one.owner = node_id{1 + random() % nodes};
    one.weight = 50'000'000 / (p + 100); // Zipf, without one dominant partition
  }
  report("skewed", in, "load");
  report("already even", in, "load");
  in.nodes.front().eligible = false;
  report("one node lost", in, "load");
}
