#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/event_kinds.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <algorithm>
#include <deque>
#include <thread>
#include <vector>

namespace troupe::ctl {

namespace {

/// A command that shows what one route says.
void add_query(CLI::App& app, session& with, const char* name, const char* what,
               const char* target, std::string (*show)(const json&, bool)) {
  auto* x = add_command(app, name, what, std::string("troupectl ") + name);
  x->callback([&with, target, show] {
    with.record(with.get_text(target), [&](const json& answer) {
      return show(answer, with.colours());
    });
  });
}

struct event_options {
  std::optional<std::uint64_t> since;
  std::string history; // of `since`
  std::optional<std::uint64_t> last;
  bool all = false;
  std::string region;
  std::vector<std::string> kinds;
  bool local = false;
  std::uint64_t count = 0; // zero: no limit
  double seconds = 0;      // the same
};

/// The last event that was read.
struct event_cursor {
  std::uint64_t seq = 0;
  std::string history; // empty: it is unknown
};

/// Gaps belong to every region, and are of every kind.
bool wanted(const json& event, const event_options& options) {
  auto kind = text_of(event, "event");
  auto& kinds = options.kinds;
  return kind == "gap"
         || ((options.region.empty()
              || text_of(event, "region") == options.region)
             && (kinds.empty() || std::ranges::contains(kinds, kind)));
}

/// Of a region that is not there no event would ever come.
void check_region(session& with, const std::string& name) {
  std::string names;
  for (auto& row : with.get("/v1/regions").value("regions", json::array())) {
    if (text_of(row, "region") == name)
      return;
    names += (names.empty() ? "" : ", ") + text_of(row, "region");
  }
  json why{
      {"error", "unknown_region"},
      {"detail", "there is no region '" + name + "'"},
      {"hint", names.empty() ? "there is none yet" : "there are: " + names}};
  throw failure{exit_code::refused, "unknown_region: " + text_of(why, "detail"),
                text_of(why, "hint"),
                why.dump(-1, ' ', false, json::error_handler_t::replace)};
}

/// Calls `each` for the events after `since` that are wanted, until it returns
/// false; `since` goes along. Returns why they broke off, if they did. Throws
/// `failure` (deadline) when it is `end`.
template <class Each>
std::optional<no_answer>
read_events(session& with, const event_options& options, event_cursor& since,
            bool follow, client::clock::time_point end, Each each) {
  auto check_time = [&] {
    if (client::clock::now() >= end)
      throw failure{exit_code::deadline, "the --for duration has elapsed",
                    "omit --for to watch indefinitely"};
  };
  check_time();
  auto take = [&](std::string_view line) {
    auto event = with.parse(line);
    since.seq = number_of(event, "seq");
    if (auto history = text_of(event, "history"); !history.empty())
      since.history = std::move(history);
    return !wanted(event, options) || each(line, event);
  };
  auto read = [&](const std::string& history) {
    auto target =
        "/v1/events?since=" + std::to_string(since.seq)
        + (history.empty() ? "" : "&history=" + http::percent_encode(history))
        + (follow ? "" : "&follow=false")
        + (options.local ? "&local=true" : "");
    return with.node().follow(target, with.request_timeout(), end, take,
                              !options.local);
  };
  try {
    auto broken = read(since.history);
    if (broken)
      check_time();
    return broken;
  } catch (no_answer& why) {
    if (follow && !why.json.empty()) // it stops, and says so
      why.code = exit_code::unreachable;
    throw;
  }
}

bool is_ready(session& with) {
  try {
    with.get_text("/readyz");
    return true;
  } catch (const failure&) {
    return false;
  }
}

void show_events(session& with, const event_options& options, bool follow) {
  auto end = client::clock::time_point::max();
  if (options.seconds > 0)
    end = client::clock::now()
          + std::chrono::duration_cast<client::clock::duration>(
              std::chrono::duration<double>{options.seconds});
  if (!options.region.empty())
    check_region(with, options.region);
  std::uint64_t shown = 0;
  auto show = [&](std::string_view line, const json& event) {
    if (with.as_json)
      with.write_line(line);
    else
      with.write(show_event(event));
    return ++shown != options.count;
  };
  event_cursor since{options.since.value_or(0), options.history};
  if (options.last) {
    std::deque<std::string> lines;
    auto broken = read_events(with, options, since, false, end,
                              [&](std::string_view line, const json&) {
                                lines.emplace_back(line);
                                if (lines.size() > *options.last)
                                  lines.pop_front();
                                return true;
                              });
    if (broken)
      throw *broken;
    for (auto& line : lines)
      if (!show(line, with.parse(line)))
        return;
    if (!follow)
      return;
  }
  for (;;)
    try {
      auto broken = read_events(with, options, since, follow, end, show);
      if (options.count != 0 && shown >= options.count)
        return;
      if (!follow && !broken)
        return;
      bool is_silent = follow && broken && broken->code == exit_code::deadline;
      if (is_silent && !options.local && is_ready(with))
        continue; // nothing has happened
      // The cluster's events have the same numbers everywhere, a node's do not.
      if (follow && !options.local && with.node().pass_over()) {
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
        continue;
      }
      if (broken)
        throw *broken;
      throw failure{exit_code::unreachable,
                    "the node ended the stream of events",
                    "it may be stopping: ask another with --addr"};
    } catch (failure& why) {
      if (why.code == exit_code::unreachable && !since.history.empty())
        why.hint += std::string{why.hint.empty() ? "" : "; "}
                    + "resume with --since " + std::to_string(since.seq)
                    + " --history " + since.history;
      throw;
    }
}

/// CLI11 takes -1 for the largest number.
std::string not_negative(const std::string& number) {
  return number.starts_with('-') ? "it must be 0 or more" : "";
}

void add_events(CLI::App& app, session& with, const char* name, bool follow,
                const char* what, const char* example) {
  auto options = std::make_shared<event_options>();
  auto* x = add_command(app, name, what, example);
  auto* since = x->add_option("--since", options->since,
                              "Start after this sequence number")
                    ->check(not_negative);
  x->add_option("--history", options->history,
                "The history that the event of --since named")
      ->needs(since);
  auto* last =
      x->add_option("--last", options->last,
                    follow ? "Start with the last N events (default: 10)"
                           : "Show only the last N events")
          ->check(not_zero);
  auto* all = x->add_flag("--all", options->all,
                          "Start with the oldest retained event");
  since->excludes(last)->excludes(all);
  last->excludes(all);
  x->add_option("--region", options->region, "Only events of this region");
  x->add_option("--kind", options->kinds,
                "KIND,...: only events of these kinds")
      ->delimiter(',')
      ->transform([](const std::string& x) { return std::string{trimmed(x)}; })
      ->check(CLI::IsMember(event_kinds()));
  x->add_flag("--local", options->local,
              "Show local events instead of cluster events");
  x->add_option("--count", options->count, "Exit after this many events")
      ->check(not_negative);
  if (follow)
    x->add_option("--for", options->seconds, "Exit after this many seconds")
        ->check(CLI::Range(0.001, 86'400.0));
  x->callback([&with, options, follow] {
    if (follow && !options->since && !options->last && !options->all)
      options->last = 10;
    show_events(with, *options, follow);
  });
}

} // namespace

void add_queries(CLI::App& app, session& with) {
  add_query(app, with, "status", "Show the status of a node and its cluster",
            "/v1/status", show_status);
  auto all = std::make_shared<bool>(false);
  auto* x = add_command(app, "nodes", "List nodes and their partition counts",
                        "troupectl nodes --all");
  x->add_flag("--all", *all, "Include nodes that left");
  x->callback([&with, all] {
    auto text = with.get_text(*all ? "/v1/nodes?all=true" : "/v1/nodes");
    with.record(text, [&](const json& answer) {
      return show_nodes(answer, with.colours());
    });
  });
  add_query(app, with, "regions", "List regions and their status",
            "/v1/regions", show_regions);
  auto region = std::make_shared<std::string>();
  x = add_command(app, "partitions",
                  "List a region's partitions and their owners",
                  "troupectl partitions counter");
  x->add_option("REGION", *region, "The region's name")->required();
  x->callback([&with, region] {
    auto target = "/v1/regions/" + http::percent_encode(*region);
    with.record(with.get_text(target), [&](const json& answer) {
      return show_partitions(answer, with.colours());
    });
  });
  add_events(app, with, "events", false, "List retained events",
             "troupectl events --since 40 --region counter");
  add_events(app, with, "watch", true, "Show recent events and follow new ones",
             "troupectl watch --kind node_down,state_lost");
}

} // namespace troupe::ctl
