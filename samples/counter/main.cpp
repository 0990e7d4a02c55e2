// counter node: one node of a cluster that counts. See README.md. Ends with 0,
// 1 if the node could not start or had to stop, 2 for wrong options.
#include <atomic>
#include <csignal>
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>

#include "counter.hpp"

namespace {

troupe::node* the_node = nullptr;
std::atomic_flag signalled;

extern "C" void on_signal(int number) {
  // Whoever says it twice does not want to wait. SIG_DFL would not end the
  // first process of a container.
  if (signalled.test_and_set())
    std::_Exit(128 + number);
  if (the_node)
    the_node->request_stop(troupe::node::stop_kind::drain);
}

extern "C" void on_hangup(int) {
  if (the_node)
    the_node->request_reload();
}

int report(const troupe::failure& why) {
  troupe::print_line("counter: " + std::string{troupe::to_string(why.code)}
                         + ": " + why.detail
                         + (why.hint.empty() ? "" : "; " + why.hint),
                     spdlog::level::err);
  return 1;
}

int run_node(troupe::node_options options,
             const troupe::region_options& region) {
  troupe::node node{std::move(options)};
  node.spawn_region("counter", counter_partition, region);
  the_node = &node;
  std::signal(SIGTERM, on_signal);
  std::signal(SIGINT, on_signal);
  std::signal(SIGHUP, on_hangup);
  if (auto why = node.start()) {
    the_node = nullptr;
    return report(why);
  }
  // Not by std::cerr, which waits for whoever reads it.
  auto http = node.http_url();
  troupe::print_line("node " + node.name() + " is up: links on "
                     + node.address() + (http.empty() ? "" : ", " + http));
  auto end = node.wait();
  if (!end.why)
    troupe::print_line("node " + node.name()
                       + (end.how == troupe::node::stop_kind::restart
                              ? " stops, to be started again"
                              : " drains and stops"));
  node.stop(end.how);
  the_node = nullptr;
  auto why = end.why ? end.why : node.left_behind();
  return why ? report(why) : 0;
}

} // namespace

int main(int argc, char** argv) {
  troupe::node_options options;
  auto wrong = troupe::read_options(options, argc, argv);
  CLI::App app{"Counts per key, in a cluster", "counter"};
  app.require_subcommand(1);
  auto* node = app.add_subcommand("node", "Run one node until it is stopped");
  node->footer(troupe::options_help());
  troupe::region_options region;
  region.partitions = 64;
  bool durable = false;
  node->add_option("--partitions", region.partitions,
                   "Partitions of the region");
  node->add_option("--strategy", region.strategy,
                   "Placement: " + troupe::list_of(troupe::strategy_names()));
  auto* keeps = node->add_flag(
      "--durable", durable, "Persist the totals, so that they survive kill -9");
  node->add_flag("--standby", region.standby,
                 "Keep the totals loaded on replicas, for fast failover")
      ->needs(keeps);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& why) {
    return app.exit(why) == 0 ? 0 : 2;
  }
  if (wrong) {
    report(wrong);
    return 2;
  }
  region.durability =
      durable ? troupe::durability::replicated : troupe::durability::none;
  return run_node(std::move(options), region);
}
