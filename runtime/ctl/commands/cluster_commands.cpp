#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/coordinator/disk_reports_pending.hpp>
#include <troupe/runtime/ctl/client/waiting.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/json/message_writer.hpp>
#include <troupe/runtime/http/uri.hpp>
#include <troupe/runtime/management/regions.hpp>

#include <thread>

namespace troupe::ctl {

namespace {

std::string scoped(const char* path, const std::string& region) {
  return region.empty()
             ? std::string(path)
             : std::string(path) + "?region=" + http::percent_encode(region);
}

using http::to_text;

/// Shows the answer to a command, and as progress what `until_done` waits for.
/// With --json there is one object: the answer, or what has become of it.
template <class Show, class Wait>
void show_and_wait(session& with, const std::string& text, bool wait, Show show,
                   Wait until_done) {
  if (!wait || !with.as_json)
    with.record(text, show);
  if (!wait)
    return;
  auto end = with.parse(text);
  until_done(end);
  end["done"] = true;
  if (with.as_json)
    with.write_line(to_text(end));
}

void add_wait(CLI::App& to, bool& wait, const std::string& until) {
  to.add_flag("--wait,!--no-wait", wait,
              "Wait until " + until + (wait ? " (the default)" : ""));
}

void add_plan(CLI::App& app, session& with) {
  auto region = std::make_shared<std::string>();
  auto* x =
      add_command(app, "plan", "Show the moves that a rebalance would make",
                  "troupectl plan counter");
  x->add_option("REGION", *region, "Only this region");
  x->callback([&with, region] {
    auto text = with.post_text(scoped("/v1/plan", *region), {}, effect::none);
    with.record(text, [&](const json& answer) {
      return show_moves(answer, with.colours());
    });
  });
}

void add_rebalance(CLI::App& app, session& with) {
  auto region = std::make_shared<std::string>();
  auto wait = std::make_shared<bool>(false);
  auto* x = add_command(app, "rebalance", "Start rebalancing",
                        "troupectl rebalance --wait");
  x->add_option("REGION", *region, "Only this region");
  add_wait(*x, *wait, "the moves are complete");
  x->callback([&with, region, wait] {
    auto before = *wait ? read_epochs(with) : epoch_table();
    auto text = with.post_text(scoped("/v1/rebalance", *region));
    show_and_wait(
        with, text, *wait,
        [&](const json& x) { return show_moves(x, with.colours()); },
        [&](const json& x) {
          if (x.contains("moves") && !x["moves"].empty())
            wait_for_moves(with, x["moves"], before);
        });
  });
}

struct move_options {
  std::string region;
  std::uint32_t partition = 0;
  std::string to;
  bool empty = false;
  bool accept_loss = false;
  bool wait = false;
};

/// The answer to a move that is refused because nothing is left to do; empty if
/// it is refused for another reason.
std::string found_there(session& with, const move_options& wish) {
  auto region = with.get("/v1/regions/" + http::percent_encode(wish.region));
  for (auto& p : region.value("partitions", json::array()))
    if (number_of(p, "partition") == wish.partition
        && text_of(p, "stage") == "running" && text_of(p, "owner") == wish.to)
      return to_text({{"region", wish.region},
                      {"partition", wish.partition},
                      {"from", wish.to},
                      {"to", wish.to},
                      {"epoch", number_of(p, "epoch")}});
  return {};
}

// Nodes that have just started need a moment to look at their disks. Released
// nodes have no error code for that.
std::string post_move(session& with, const management::move_request& body) {
  constexpr std::chrono::milliseconds pause{250};
  for (auto tries_left = with.request_timeout() / pause;; --tries_left) {
    try {
      return with.post_text("/v1/moves", http::to_line(body));
    } catch (const failure& why) {
      if (tries_left == 0 || !why.what.contains(disk_reports_pending))
        throw;
    }
    std::this_thread::sleep_for(pause);
  }
}

std::string request_move(session& with, const move_options& wish) {
  try {
    return post_move(with, {wish.region,
                            {std::to_string(wish.partition)},
                            wish.to,
                            wish.empty,
                            wish.accept_loss});
  } catch (const failure& why) {
    if (text_of(json::parse(why.json, nullptr, false), "error") != "refused")
      throw;
    auto answer = found_there(with, wish);
    if (answer.empty())
      throw;
    return answer;
  }
}

void move(session& with, const move_options& options) {
  auto show = [](const json& x) {
    auto from = text_of(x, "from");
    auto to = text_of(x, "to");
    auto what =
        "partition " + text_of(x, "partition") + " of " + text_of(x, "region");
    return printable(from == to
                         ? what + " is on " + to + " already"
                         : what + " goes from "
                               + (from.empty() ? "nobody" : from) + " to " + to)
           + '\n';
  };
  show_and_wait(with, request_move(with, options), options.wait, show,
                [&](const json& x) {
                  if (text_of(x, "from") != text_of(x, "to"))
                    wait_for_moves(with, json::array({x}),
                                   {{{options.region, options.partition},
                                     number_of(x, "epoch")}});
                });
}

void add_move(CLI::App& app, session& with) {
  auto options = std::make_shared<move_options>();
  auto* x = add_command(app, "move", "Move one partition",
                        "troupectl move counter 3 --to n2 --wait");
  x->add_option("REGION", options->region, "The region's name")->required();
  x->add_option("PARTITION", options->partition, "The partition's number")
      ->required();
  x->add_option("--to", options->to, "The target node")->required();
  x->add_flag("--empty", options->empty,
              "Start a partition without its state, if it is quarantined or "
              "all its replicas are lost");
  x->add_flag("--accept-loss", options->accept_loss,
              "Start a durable partition from the newest remaining copy, if "
              "its in-sync replicas are lost")
      ->excludes("--empty");
  add_wait(*x, options->wait, "the move is complete");
  x->callback([&with, options] { move(with, *options); });
}

struct node_options {
  std::string node;
  bool wait = false;
};

/// drain, undrain and restart: a node's name, and a line about the answer.
template <class Wait>
void command_node(session& with, const node_options& options, const char* verb,
                  Wait until_done) {
  auto text = with.post_text("/v1/nodes/" + http::percent_encode(options.node)
                             + '/' + verb);
  show_and_wait(
      with, text, options.wait,
      [](const json& x) {
        return printable(text_of(x, "node") + " is " + text_of(x, "status")
                         + " and owns " + text_of(x, "partitions")
                         + " partitions")
               + '\n';
      },
      [&](json& end) {
        until_done();
        auto now = read_node(with, options.node);
        end["status"] = text_of(now, "status");
        end["partitions"] = partitions_of(now);
      });
}

// It is no refusal: all nodes may be meant to stop.
void remark_on_vote(session& with, const std::string& node, const char* so) {
  std::size_t voters = 0;
  std::size_t others = 0; // that run
  bool votes = false;
  for (auto& one : rows_of(with.get("/v1/nodes"), "nodes")) {
    if (text_of(one, "member") != "voter")
      continue;
    auto state = text_of(one, "status");
    bool runs = state == "up" || state.starts_with("drain");
    ++voters;
    if (text_of(one, "name") == node)
      votes = runs;
    else if (runs)
      ++others;
  }
  if (votes && others > 0 && 2 * others <= voters)
    with.progress("the cluster has no quorum without " + node + ": " + so);
}

void drain(session& with, const node_options& options) {
  command_node(with, options, "drain", [&] {
    wait_for_drain(with, options.node);
    remark_on_vote(
        with, options.node,
        "keep its disk until it has stopped and other nodes have taken over");
  });
}

void undrain(session& with, const node_options& options) {
  command_node(with, options, "undrain",
               [&] { wait_for_undrain(with, options.node); });
}

void restart(session& with, const node_options& options) {
  remark_on_vote(with, options.node,
                 "until it is back the cluster is unavailable, and no other "
                 "node can save its state");
  auto before =
      options.wait ? plan_restart(with, options.node) : restart_plan();
  command_node(with, options, "restart",
               [&] { wait_for_restart(with, options.node, before); });
}

// The node that answers may be the one that stops.
void remove_node(session& with, const node_options& options) {
  auto id = id_of(with, options.node);
  for (auto& other : rows_of(with.get("/v1/nodes"), "nodes"))
    if (text_of(other, "id") != id && text_of(other, "status") == "up"
        && !text_of(other, "http").empty())
      with.node().add_fallbacks(with.ways_to(text_of(other, "http")));
  auto text = with.post_text("/v1/nodes/" + http::percent_encode(options.node)
                             + "/remove");
  show_and_wait(
      with, text, options.wait,
      [](const json& x) {
        return printable(text_of(x, "node") + " is being removed") + '\n';
      },
      [&](json& end) {
        wait_for_removal(with, options.node, id);
        end["status"] = "left";
        end["partitions"] = 0;
      });
}

void add_node_command(CLI::App& app, session& with, const char* verb,
                      const char* what, const char* until, bool wait,
                      void (*run)(session&, const node_options&)) {
  auto options = std::make_shared<node_options>();
  options->wait = wait;
  auto* x = add_command(app, verb, what,
                        std::string("troupectl ") + verb
                            + (wait ? " n2" : " n2 --wait"));
  x->add_option("NODE", options->node, "The node's name")->required();
  add_wait(*x, options->wait, until);
  x->callback([&with, options, run] { run(with, *options); });
}

void add_upgrade(CLI::App& app, session& with) {
  auto* x = add_command(app, "upgrade", "Manage a rolling upgrade",
                        "troupectl upgrade finish");
  x->require_subcommand(1);
  auto* finish = add_command(*x, "finish",
                             "Enable the new release's features once all nodes "
                             "run it; prevents a downgrade",
                             "troupectl upgrade finish");
  finish->callback([&with] {
    auto text = with.post_text("/v1/upgrade");
    auto level =
        wait_for_version(with, number_of(with.parse(text), "map_version"));
    with.record(text, [&](const json&) {
      return "the map is at level " + level + '\n';
    });
  });
}

void add_forget(CLI::App& app, session& with) {
  auto node = std::make_shared<std::string>();
  auto* x = add_command(app, "forget",
                        "Remove a node that is not running from the cluster",
                        "troupectl forget n2");
  x->add_option("NODE", *node, "The node's name")->required();
  x->callback([&with, node] {
    auto id = id_of(with, *node);
    auto text =
        with.post_text("/v1/nodes/" + http::percent_encode(*node) + "/forget");
    wait_for_leave(with, *node, id);
    with.record(text, [](const json& answer) {
      auto out = text_of(answer, "node") + " is forgotten";
      if (auto empty = number_of(answer, "begin_empty"))
        out += "; " + std::to_string(empty)
               + " partitions whose state was saved on its disk start empty";
      if (auto last = number_of(answer, "last_copies"))
        out += "; keep its disk, which has the last replicas of "
               + std::to_string(last) + " partitions";
      return printable(out) + '\n';
    });
  });
}

} // namespace

void add_cluster_commands(CLI::App& app, session& with) {
  add_plan(app, with);
  add_rebalance(app, with);
  add_move(app, with);
  add_retry(app, with);
  add_suspend_commands(app, with);
  add_node_command(app, with, "drain",
                   "Move all partitions and replicas off a node",
                   "the node is drained", true, drain);
  add_node_command(app, with, "undrain", "Cancel a drain",
                   "the node is up and has its share of the partitions", false,
                   undrain);
  // Whoever starts the node again may do so after this command.
  add_node_command(app, with, "restart",
                   "Stop a node for a restart, keeping its partitions",
                   "the node is running its partitions again", false, restart);
  add_node_command(app, with, "remove",
                   "Drain a node, stop it and remove it from the cluster",
                   "the node is no longer a member", true, remove_node);
  add_forget(app, with);
  add_upgrade(app, with);
}

} // namespace troupe::ctl
