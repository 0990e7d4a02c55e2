#include <troupe/runtime/ctl/client/waiting.hpp>

#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <algorithm>
#include <cstdio>
#include <format>
#include <set>
#include <thread>

namespace troupe::ctl {

namespace {

using clock = std::chrono::steady_clock;

/// The node that is asked may know later than the leader that said yes.
constexpr auto known_everywhere = std::chrono::seconds(5);

/// Looks again and again, until `look` says that it is done.
template <class Look>
void poll(session& with, const char* what, Look look) {
  auto end = clock::now() + with.wait_timeout();
  while (!look()) {
    if (clock::now() >= end)
      throw failure{exit_code::deadline,
                    std::string(what) + " is still in progress",
                    "watch it with troupectl watch, or wait longer with "
                    "--timeout"};
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

/// Tells one start of a node from the next.
std::string life_of(const json& node) {
  return text_of(node, "id") + '/' + text_of(node, "incarnation");
}

/// Nodes that give partitions away. One that dies meanwhile has lost what it
/// had not given yet, though others own it soon.
class givers {
public:
  /// Throws `failure` if the node is down, or another one than at first.
  void check(const json& node) {
    auto name = text_of(node, "name");
    auto life = life_of(node);
    bool same = first_.try_emplace(name, life).first->second == life;
    if (same && text_of(node, "status") != "down")
      return;
    throw failure{exit_code::refused,
                  name + (same ? " went down" : " was restarted")
                      + " before it had handed off its partitions",
                  "they start on other nodes; non-durable partitions lose "
                  "their unsaved state"};
  }

private:
  std::map<std::string, std::string> first_;
};

/// What became of some moves.
struct tally {
  std::size_t done = 0;
  std::size_t cut_off = 0; // their region has fewer partitions now
  std::size_t elsewhere = 0;
  std::size_t astray = 0;          // of those, but for durable ones
  std::vector<std::string> failed; // too often: nobody starts them any more
  std::set<std::string> from;      // nodes that have yet to give

  std::size_t ended() const {
    return done + cut_off + elsewhere + failed.size();
  }
};

void check_failed(const tally& now) {
  if (!now.failed.empty())
    throw failure{exit_code::refused,
                  now.failed.front()
                      + (now.failed.size() > 1
                             ? "; and " + std::to_string(now.failed.size() - 1)
                                   + " more failed"
                             : ""),
                  "troupectl health says what to do"};
}

tally count_moves(session& with, const json& moves, const epoch_table& before) {
  std::map<std::string, json> regions;
  for (auto& move : moves)
    regions.emplace(text_of(move, "region"), json());
  for (auto& [name, view] : regions)
    view = rows_of(read_region(with, name), "partitions");
  tally out;
  for (auto& move : moves) {
    auto region = text_of(move, "region");
    auto number = number_of(move, "partition");
    auto old = before.find({region, number});
    auto& all = regions[region]; // by their numbers
    if (number >= all.size()) {
      ++out.cut_off;
      continue;
    }
    auto& p = all[number];
    bool stuck = p.value("quarantined", false);
    if ((text_of(p, "stage") != "running" && !stuck)
        || (old != before.end() && number_of(p, "epoch") <= old->second))
      out.from.insert(text_of(move, "from"));
    else if (stuck)
      out.failed.push_back("partition " + std::to_string(number) + " of "
                           + region
                           + " failed to start: " + text_of(p, "failure"));
    else if (text_of(p, "owner") == text_of(move, "to"))
      ++out.done;
    else {
      ++out.elsewhere;
      out.astray += move.value("durable", false) ? 0 : 1;
    }
  }
  return out;
}

/// Durable partitions of which the node is getting a copy; with `or_may`, also
/// those that have room for one more.
std::size_t count_copying(session& with, const std::string& node, bool or_may) {
  std::size_t out = 0;
  for (auto& region : rows_of(with.get("/v1/regions"), "regions"))
    for (auto& p :
         rows_of(read_region(with, text_of(region, "region")), "partitions")) {
      if (text_of(p, "owner").empty()) // nobody copies it
        continue;
      auto replicas = rows_of(p, "keepers");
      bool room = !replicas.empty() && replicas.size() < 3
                  && !std::ranges::contains(replicas, json(node));
      out += text_of(p, "learner") == node || (or_may && room) ? 1 : 0;
    }
  return out;
}

} // namespace

json read_region(session& with, const std::string& name) {
  return with.get("/v1/regions/" + http::percent_encode(name));
}

epoch_table read_epochs(session& with) {
  epoch_table out;
  for (auto& region : rows_of(with.get("/v1/regions"), "regions")) {
    auto name = text_of(region, "region");
    for (auto& p : rows_of(read_region(with, name), "partitions"))
      out[{name, number_of(p, "partition")}] = number_of(p, "epoch");
  }
  return out;
}

void wait_for_moves(session& with, const json& moves,
                    const epoch_table& before) {
  auto start = clock::now();
  std::optional<std::size_t> said;
  givers nodes;
  tally now;
  for (auto& move : moves)
    now.from.insert(text_of(move, "from"));
  poll(with, "the move", [&] {
    auto giving = std::move(now.from);
    now = count_moves(with, moves, before);
    for (auto& node : rows_of(with.get("/v1/nodes"), "nodes"))
      if (giving.count(text_of(node, "name")))
        nodes.check(node);
    if (said != now.done + now.elsewhere)
      with.progress(std::to_string(now.done) + " of "
                    + std::to_string(moves.size()) + " moved");
    said = now.done + now.elsewhere;
    return now.ended() >= moves.size();
  });
  check_failed(now);
  if (now.elsewhere)
    throw failure{exit_code::refused,
                  std::to_string(now.elsewhere)
                      + " partitions are not on their target nodes: rolled "
                        "back, or moved again",
                  "troupectl events shows why"};
  std::chrono::duration<double> took = clock::now() - start;
  with.progress(std::format("done in {:.2f} s", took.count()));
}

void wait_for_starts(session& with, const json& moves,
                     const epoch_table& before) {
  tally now;
  poll(with, "the start", [&] {
    now = count_moves(with, moves, before);
    return now.ended() >= moves.size();
  });
  check_failed(now);
}

json read_node(session& with, const std::string& name) {
  json out;
  for (auto& x : rows_of(with.get("/v1/nodes?all=true"), "nodes"))
    if (text_of(x, "name") == name)
      out = x;
  return out;
}

std::uint64_t partitions_of(const json& node) {
  std::uint64_t out = 0;
  if (auto i = node.find("partitions"); i != node.end() && i->is_object())
    for (auto& count : *i)
      out += count.is_number_unsigned() ? count.get<std::uint64_t>() : 0;
  return out;
}

// Nobody copies what has no owner: a partition that is quarantined, parked, or
// in no node's program.
static void check_last_copies(session& with, const std::string& node,
                              bool mentions_others = true) {
  std::set<std::string> stay;
  for (auto& one : rows_of(with.get("/v1/nodes"), "nodes"))
    if (auto state = text_of(one, "status");
        !state.starts_with("drain") && state != "stopped" && state != "left"
        && state != "down" && state != "restarting")
      stay.insert(text_of(one, "name"));
  for (auto& region : rows_of(with.get("/v1/regions"), "regions")) {
    auto name = text_of(region, "region");
    std::size_t kept = 0;
    std::size_t last = 0;
    for (auto& p : rows_of(read_region(with, name), "partitions")) {
      auto replicas = rows_of(p, "keepers");
      // What a partition in memory has saved, and nobody loads.
      last += replicas.empty() && text_of(p, "state_on") == node;
      if (std::count(replicas.begin(), replicas.end(), node) == 0)
        continue;
      auto others = std::ranges::count_if(replicas, [&](const json& x) {
        return stay.contains(x.get<std::string>());
      });
      kept +=
          others < region_settings::copies; // else it is about to be dropped
      last += others == 0;
    }
    if (last > 0)
      throw failure{
          exit_code::refused,
          node + " owns nothing, but " + std::to_string(last)
              + " partitions of region " + name
              + " have no replica on a running node that stays in the cluster",
          "keep its disk; they are copied once they run, and "
          "'troupectl health' says why they do not"};
    if (kept > 0 && mentions_others)
      with.progress(node + " still has replicas of " + std::to_string(kept)
                    + " partitions of region " + name
                    + ", which no other node takes: 'troupectl health' shows "
                      "whether commits depend on it");
  }
}

void wait_for_drain(session& with, const std::string& node) {
  auto start = clock::now();
  std::optional<std::uint64_t> first;
  std::uint64_t said = 0;
  givers nodes;
  bool began = false;
  poll(with, "the drain", [&] {
    auto row = read_node(with, node);
    nodes.check(row);
    auto left = partitions_of(row);
    auto state = text_of(row, "status");
    began = began || state == "draining" || state == "drained";
    bool holds = state != "up" && state != "suspected" && state != "restarting";
    if (!holds && (began || clock::now() - start > known_everywhere))
      throw failure{exit_code::refused,
                    node + " is " + state + ", with " + std::to_string(left)
                        + " partitions left",
                    state == "restarting"
                        ? "that ends its drain: drain it again when it is back"
                        : "the drain was cancelled"};
    if (!first || left != said) {
      first = first.value_or(left);
      std::chrono::duration<double> took = clock::now() - start;
      auto moved = static_cast<double>(*first) - static_cast<double>(left);
      auto rate =
          moved > 0 ? std::format(", {:.0f}/s", moved / took.count()) : "";
      with.progress(node + ": " + std::to_string(left) + " of "
                    + std::to_string(*first) + " partitions left" + rate);
      said = left;
      if (left == 0 && state == "draining")
        with.progress("other nodes are copying the replicas that " + node
                      + " stores");
    }
    return left == 0 && holds && state != "draining";
  });
  check_last_copies(with, node);
  with.progress(node + " is drained");
}

void wait_for_undrain(session& with, const std::string& node) {
  std::optional<std::uint64_t> said;
  poll(with, "the undrain", [&] {
    auto row = read_node(with, node);
    auto state = text_of(row, "status");
    if (state == "down")
      throw failure{exit_code::refused, node + " went down",
                    "start it again: it will no longer be drained"};
    auto owned = partitions_of(row);
    if (said != owned) {
      with.progress(node + " owns " + std::to_string(owned) + " partitions");
      said = owned;
      return false;
    }
    if (state != "up")
      return false;
    auto plan = with.parse(with.post_text("/v1/plan", {}, effect::none));
    return rows_of(plan, "moves").empty()
           && text_of(plan, "waiting_for").empty();
  });
  with.progress(node + " is up, and the map is balanced");
}

restart_plan plan_restart(session& with, const std::string& node) {
  restart_plan out{life_of(read_node(with, node)), json::array()};
  for (auto& region : rows_of(with.get("/v1/regions"), "regions")) {
    auto name = text_of(region, "region");
    for (auto& p : rows_of(read_region(with, name), "partitions"))
      if (text_of(p, "owner") == node)
        out.partitions.push_back(
            json{{"region", name},
                 {"partition", number_of(p, "partition")},
                 {"from", node},
                 {"to", node},
                 {"durable", !rows_of(p, "keepers").empty()}});
  }
  return out;
}

void wait_for_restart(session& with, const std::string& node,
                      const restart_plan& before) {
  auto start = clock::now();
  bool began = false;
  std::optional<clock::time_point> back;
  tally now;
  std::string said;
  auto say = [&](const std::string& line) {
    if (line != said)
      with.progress(line);
    said = line;
  };
  auto look = [&] {
    auto row = read_node(with, node);
    auto state = text_of(row, "status");
    if (state == "down")
      throw failure{exit_code::refused, node + " did not come back in time",
                    "its partitions start on other nodes; non-durable "
                    "partitions lose their state"};
    if (life_of(row) == before.life) {
      began = began || state == "restarting";
      if (state == "up" && (began || clock::now() - start > known_everywhere))
        throw failure{exit_code::refused, node + " is up, and keeps running",
                      "the restart was cancelled"};
      say(node + " is stopping and must be started again");
      return false;
    }
    if (state != "up") // or who answers has no map yet
      return false;
    now = count_moves(with, before.partitions, {});
    back = back.value_or(clock::now());
    auto copying =
        count_copying(with, node, clock::now() - *back < known_everywhere);
    auto handed = now.elsewhere - now.astray;
    say(node + " is back, with " + std::to_string(now.done) + " of "
        + std::to_string(before.partitions.size()) + " partitions"
        + (handed > 0 ? "; other replicas run " + std::to_string(handed) : "")
        + (copying > 0 ? "; it lacks events of " + std::to_string(copying)
                       : ""));
    return now.ended() >= before.partitions.size() && copying == 0;
  };
  poll(with, "the restart", [&] {
    try {
      return look();
    } catch (const no_answer&) {
      say("no node answers until " + node + " is started again");
      return false;
    }
  });
  check_failed(now);
  if (auto failed = rows_of(read_node(with, node), "failed_starts");
      !failed.empty() && now.elsewhere > 0)
    throw failure{
        exit_code::refused,
        node + " has failed to start " + text_of(failed[0], "partitions")
            + " partitions of region " + text_of(failed[0], "region") + ": "
            + text_of(failed[0], "failure"),
        "they run elsewhere; if the node runs a new version, stop the rollout"};
  if (now.astray)
    throw failure{exit_code::refused,
                  std::to_string(now.astray) + " partitions of " + node
                      + " run elsewhere now",
                  "it was away for too long, or they were moved: troupectl "
                  "events shows why"};
}

std::string wait_for_version(session& with, std::uint64_t map_version) {
  json status;
  poll(with, "the change", [&] {
    status = with.get("/v1/status");
    return number_of(status, "map_version") >= map_version;
  });
  return text_of(status, "map_level");
}

void wait_for_splits(session& with, const std::string& region) {
  for (json growing; true;) {
    auto before = growing;
    poll(with, "a split", [&] {
      growing = read_region(with, region).value("growing", json::object());
      return growing != before;
    });
    if (growing.empty())
      return;
    with.progress(text_of(growing, "partitions") + " of "
                  + text_of(growing, "target") + " partitions");
  }
}

std::string id_of(session& with, const std::string& node) {
  for (auto& x : rows_of(with.get("/v1/nodes?all=true"), "nodes"))
    if (text_of(x, "name") == node)
      return text_of(x, "id");
  return {};
}

void wait_for_leave(session& with, const std::string& node,
                    const std::string& id) {
  auto start = clock::now();
  poll(with, "the leave", [&] {
    for (auto& x : rows_of(with.get("/v1/nodes?all=true"), "nodes")) {
      if (text_of(x, "name") != node || (!id.empty() && text_of(x, "id") != id))
        continue; // another one may have taken the name at once
      auto state = text_of(x, "status");
      if (state == "up" && clock::now() - start > known_everywhere)
        throw failure{exit_code::refused, node + " is back, and up",
                      "it is a member again: stop it first"};
      return state == "left" && text_of(x, "member").empty();
    }
    return true;
  });
}

void wait_for_removal(session& with, const std::string& node,
                      const std::string& id) {
  auto start = clock::now();
  std::string said;
  auto is_removed = [&] {
    auto nodes = rows_of(with.get("/v1/nodes?all=true"), "nodes");
    auto row = std::ranges::find_if(nodes, [&](const json& x) {
      return text_of(x, "id") == id && text_of(x, "name") == node;
    });
    if (row == nodes.end())
      return true;
    auto state = text_of(*row, "status");
    if (state == "up" && clock::now() - start > known_everywhere)
      throw failure{exit_code::refused, node + " is up",
                    "the removal was cancelled"};
    auto line = node + " is " + state + " and owns "
                + std::to_string(partitions_of(*row)) + " partitions";
    if (std::exchange(said, line) != line && state.starts_with("drain")) {
      with.progress(line);
      if (state == "drained")
        check_last_copies(with, node, false);
    }
    return state == "left" && text_of(*row, "member").empty();
  };
  poll(with, "the removal", [&] {
    try {
      return is_removed();
    } catch (const no_answer&) {
      return false;
    }
  });
  with.progress(node + " is removed, and its data directory may be deleted");
}

} // namespace troupe::ctl
