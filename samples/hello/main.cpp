// Spawns a region, sends it a typed request, and prints rebalance events. Run
// it twice to see a partition move:
//
//   hello --name n1 --listen 127.0.0.1:7101
//   hello --name n2 --join 127.0.0.1:7101
#include <cstdio>

#include <troupe/troupe.hpp>

#include "hello.pb.h"

struct greeter { // the region: its name, and each Reply(Message)
  static constexpr auto name = "greeter";
  using api = troupe::messages<hello::Count(hello::Greet)>;
};

struct greeter_actor : troupe::durable_partition<greeter, hello::Counts> {
  using durable_partition::durable_partition;
  // Only events change the state, so it survives moves and crashes.
  static unsigned apply(hello::Counts& counts, const std::string& key,
                        const hello::Greet&) {
    return ++(*counts.mutable_by_key())[key];
  }
  hello::Count on(const std::string& key, const hello::Greet& greet) {
    hello::Count count;
    count.set_value(persist(key, greet));
    return count;
  }
};

int main(int argc, char** argv) {
  return troupe::run(argc, argv, [](troupe::program& app) {
    auto greeters = app.node().spawn_region<greeter_actor>({.partitions = 2});
    app.node().observe([](const troupe::cluster_view&, const troupe::event& e) {
      if (e.has_partition() && !e.node_name().empty())
        std::fprintf(stderr, "%s %u on %s\n", troupe::name_of(e.kind()).c_str(),
                     e.partition(), e.node_name().c_str());
    });
    app.on_start([greeters] {
      auto count = greeters.ask("bob", hello::Greet{}).get();
      std::fprintf(stderr, "bob: %u\n", count->value());
    });
  });
}
