// fencing node: one node of a bank whose accounts are in PostgreSQL, and whose
// owners' epochs guard them there. samples/fencing/run shows it. Ends with 0, 1
// if the node could not start or had to stop, 2 for wrong options.
#include <atomic>
#include <csignal>
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <troupe/runtime/logger.hpp>

#include "account_partition.hpp"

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
  troupe::print_line("fencing: " + std::string{troupe::to_string(why.code)}
                         + ": " + why.detail
                         + (why.hint.empty() ? "" : "; " + why.hint),
                     spdlog::level::err);
  return 1;
}

int run(troupe::node& node) {
  if (auto why = node.start())
    return report(why);
  the_node = &node;
  std::signal(SIGTERM, on_signal);
  std::signal(SIGINT, on_signal);
  std::signal(SIGHUP, on_hangup);
  troupe::print_line("node " + node.name() + " is up: links on "
                     + node.address() + ", " + node.http_url());
  auto end = node.wait();
  node.stop(end.how);
  the_node = nullptr;
  return end.why ? report(end.why) : 0;
}

} // namespace

int main(int argc, char** argv) {
  troupe::node_options options;
  auto wrong = troupe::read_options(options, argc, argv);
  CLI::App app{"Accounts in PostgreSQL, guarded by epochs", "fencing"};
  app.require_subcommand(1);
  auto* command =
      app.add_subcommand("node", "Run one node until it is stopped");
  command->footer(troupe::options_help());
  troupe::region_options region;
  store_options stored;
  region.partitions = 16;
  command->add_option("--partitions", region.partitions,
                      "Number of partitions; must never change");
  command->add_option("--database", stored.database,
                      "psql connection string (default: PGHOST and so on); "
                      "needs the tables of schema.sql");
  command->add_flag("!--no-fencing", stored.fencing,
                    "Write without the epoch, to demonstrate a stale write");
  command->add_flag(
      "--pause-before-write", stored.pause_before_write,
      "Stop the process before a write if its Deposit requests that");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& why) {
    return app.exit(why) == 0 ? 0 : 2;
  }
  if (!wrong && options.name.empty())
    wrong = {troupe::errc::invalid_setting, "the node has no name",
             "give it one with --name: the database knows it by that"};
  if (wrong) {
    report(wrong);
    return 2;
  }
  stored.node = options.name;
  troupe::node node{std::move(options)};
  auto bank = node.system().spawn<caf::detached>(store, stored);
  node.spawn_region<account_partition>(
      "accounts", region, caf::actor_cast<caf::weak_actor_ptr>(bank));
  int code = run(node);
  caf::anon_send_exit(bank, caf::exit_reason::user_shutdown);
  return code;
}
