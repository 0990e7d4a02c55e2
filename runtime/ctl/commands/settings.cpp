#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/client/own_token.hpp>
#include <troupe/runtime/ctl/client/waiting.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <algorithm>
#include <map>

namespace troupe::ctl {

namespace {

/// Options that no two nodes have alike.
constexpr const char* own_options[] = {
    "name",        "listen",         "advertise", "data",
    "http.listen", "http.advertise", "tls.cert",  "tls.key"};

struct asked_node {
  std::string name;
  json settings;
};

bool is_away(const json& node) {
  auto status = text_of(node, "status");
  return status == "down" || status == "stopped" || status == "left";
}

/// The address in the map may be one of its own machine's loopback interface.
std::unique_ptr<client> connect_to(session& with, const std::string& name,
                                   const std::string& advertised) {
  failure why{exit_code::unreachable,
              "without TLS, the token goes only to the addresses in --addr, "
              "and none of them leads to "
                  + name,
              "add its address, " + advertised + ", to --addr"};
  for (auto& way : with.ways_to(advertised))
    try {
      auto node = std::make_unique<client>(std::vector{way}, own_token());
      auto status = with.parse(node->get("/v1/status", with.request_timeout()));
      auto is = text_of(status.value("node", json::object()), "name");
      if (is == name)
        return node;
      throw failure{exit_code::unreachable,
                    "from here " + advertised + " leads to " + is + ", not to "
                        + name,
                    "ask on its machine, or give it an http.listen or "
                    "http.advertise that others reach"};
    } catch (const failure& error) {
      if (to_string(way) == to_string(parse_address(advertised)))
        why = error;
    }
  throw why;
}

/// Only one without a map knows of no node at all.
json known_nodes(session& with) {
  auto nodes = with.get("/v1/nodes").value("nodes", json::array());
  if (nodes.empty())
    throw failure{exit_code::refused,
                  "the queried node is not a member of a cluster yet",
                  "ask another with --addr"};
  return nodes;
}

/// All that answer. `silent`: why others do not.
std::vector<asked_node> ask_all(session& with,
                                std::vector<std::string>& silent) {
  std::vector<asked_node> out;
  for (auto& node : known_nodes(with)) {
    auto name = text_of(node, "name");
    if (is_away(node)) {
      silent.push_back(name + " is " + text_of(node, "status"));
      continue;
    }
    auto where = text_of(node, "http");
    if (where.empty()) {
      silent.push_back(name + " has no HTTP");
      continue;
    }
    try {
      auto text = connect_to(with, name, where)
                      ->get("/v1/settings", with.request_timeout());
      out.push_back({name, with.parse(text).value("settings", json::array())});
    } catch (const failure& why) {
      silent.push_back(name + ": " + why.what);
    }
  }
  return out;
}

/// Who has what, where nodes differ.
std::string show_differences(const std::vector<asked_node>& nodes,
                             bool colours) {
  std::vector<std::string> order;
  std::map<std::string, std::map<std::string, std::vector<std::string>>> all;
  for (auto& node : nodes)
    for (auto& row : node.settings) {
      auto name = text_of(row, "name");
      if (std::find(std::begin(own_options), std::end(own_options), name)
          != std::end(own_options))
        continue;
      if (!all.count(name))
        order.push_back(name);
      all[name][text_of(row, "value")].push_back(node.name);
    }
  table out({"NAME", "VALUE", "NODES"});
  std::size_t others = 0;
  for (auto& name : order) {
    if (all[name].size() < 2)
      continue;
    ++others;
    for (auto& [value, who] : all[name])
      out.add({name, value, list_of(who)});
  }
  if (others == 0)
    return nodes.size() == 1 ? "only one node answers\n"
                             : std::to_string(nodes.size())
                                   + " nodes have the same settings\n";
  return out.text(colours);
}

void show_all(session& with) {
  std::vector<std::string> silent;
  auto nodes = ask_all(with, silent);
  if (with.as_json)
    for (auto& node : nodes)
      with.write_line(
          json{{"node", node.name}, {"settings", node.settings}}.dump(
              -1, ' ', false, json::error_handler_t::replace));
  else
    with.write(show_differences(nodes, with.colours()));
  if (!silent.empty())
    throw failure{exit_code::unreachable, "not asked: " + list_of(silent),
                  "ask again when they run, and can be reached from here"};
}

/// Asks the node itself: no other reads its file.
std::string reload(session& with, const std::string& name) {
  auto ask = [&](client& node) {
    return node.post("/v1/nodes/" + http::percent_encode(name) + "/reload", {},
                     with.request_timeout(), effect::some);
  };
  auto self = with.get("/v1/status").value("node", json::object());
  if (text_of(self, "name") == name)
    return ask(with.node());
  known_nodes(with);
  auto node = read_node(with, name);
  if (node.is_null())
    throw failure{exit_code::refused, "there is no node '" + name + "'",
                  "troupectl nodes lists them"};
  auto where = text_of(node, "http");
  if (where.empty())
    throw failure{exit_code::refused, name + " has no HTTP",
                  "send its process SIGHUP"};
  return ask(*connect_to(with, name, where));
}

std::string show_reload(const json& x) {
  auto taken = text_of(x, "taken");
  auto waiting = text_of(x, "waiting");
  return printable(text_of(x, "node") + " has reloaded its options")
         + "\n  new: " + printable(taken.empty() ? "nothing" : taken)
         + (waiting.empty() ? "" : "\n  after a restart: " + printable(waiting))
         + '\n';
}

} // namespace

void add_settings(CLI::App& app, session& with) {
  auto all = std::make_shared<bool>(false);
  auto* x =
      add_command(app, "settings", "Show a node's settings and their sources",
                  "troupectl settings --all");
  x->add_flag("--all", *all, "Query all nodes and show the differences");
  x->callback([&with, all] {
    if (*all)
      return show_all(with);
    with.record(with.get_text("/v1/settings"), [&](const json& answer) {
      return show_settings(answer, with.colours());
    });
  });
  auto node = std::make_shared<std::string>();
  x = add_command(app, "reload", "Reload a node's configuration",
                  "troupectl reload n2");
  x->add_option("NODE", *node, "The node's name")->required();
  x->callback([&with, node] { with.record(reload(with, *node), show_reload); });
}

} // namespace troupe::ctl
