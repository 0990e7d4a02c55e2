// A node with many regions, to be started several times:
//
//   bench_regions REGIONS PARTITIONS [--durable] NAME=VALUE...  node settings
//   bench_regions 1000 100 name=n1 listen=127.0.0.1:7101 data=n1
//     http.listen=127.0.0.1:8101 join=127.0.0.1:7101,127.0.0.1:7102 expect=2
//
// Runs until a signal. The metrics tell the rest:
// troupe_coordinator_late_seconds is how long others waited for what the leader
// decided.
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>

#include <troupe/runtime/troupe.hpp>

namespace {

troupe::node* the_node = nullptr;

extern "C" void on_signal(int) {
  the_node->request_stop();
}

caf::behavior idle(troupe::partition* self) {
  return {[=](const std::string&) { (void)self; }};
}

int fail(const troupe::failure& why) {
  std::cerr << why.detail << "; " << why.hint << "\n";
  return 1;
}

} // namespace

int main(int argc, char** argv) {
  if (argc < 3)
    return std::cerr << "see the head of the source\n", 2;
  troupe::node_options options;
  troupe::region_options region;
  for (int i = 3; i < argc; ++i)
    if (argv[i] == std::string{"--durable"})
      region.durability = troupe::durability::replicated;
    else if (auto why = troupe::set_setting(options, argv[i]))
      return fail(why);
  troupe::node node{std::move(options)};
  region.partitions = static_cast<std::uint32_t>(std::atoi(argv[2]));
  for (int i = std::atoi(argv[1]); i > 0; --i)
    node.spawn_region("r" + std::to_string(i), idle, region);
  the_node = &node;
  std::signal(SIGTERM, on_signal);
  if (auto why = node.start())
    return fail(why);
  node.stop(node.wait().how);
}
