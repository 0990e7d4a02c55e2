#include <algorithm>
#include <memory>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/show_job.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>
#include <troupe/runtime/management/entities.hpp>

namespace troupe::ctl {

namespace {

struct pending_arguments {
  std::string region;
  std::optional<std::string> kind, type, key;
  bool count = false;
  bool pause = false;
  bool resume = false;
  bool drop = false;
  bool accepts_changes = false;
  bool yes = false;

  /// Ends with "cursor=".
  std::string target(const session& with, const std::string& action) const {
    auto timeout = std::min<session::milliseconds>(with.request_timeout(),
                                                   std::chrono::minutes{10});
    // The node's error says more than a timeout here, so it must come first.
    auto out =
        "/v1/regions/" + http::percent_encode(region) + "/pending" + action
        + "?timeout_ms=" + std::to_string((timeout - timeout / 10).count());
    for (auto& [name, value] :
         {std::pair{"&kind=", kind}, {"&type=", type}, {"&key=", key}})
      if (value)
        out += name + http::percent_encode(*value);
    return out + "&cursor=";
  }
};

void add_group(json& groups, const json& group) {
  auto same = std::find_if(groups.begin(), groups.end(), [&](const json& x) {
    return text_of(x, "kind") == text_of(group, "kind")
           && text_of(x, "type") == text_of(group, "type");
  });
  if (same == groups.end())
    return groups.push_back(group);
  for (auto* name : {"count", "bytes"})
    (*same)[name] = number_of(*same, name) + number_of(group, name);
  for (auto* name : {"not_due", "jobs", "unjournalled_jobs", "calls_in_transit",
                     "spared_undos"})
    if (auto sum = number_of(*same, name) + number_of(group, name))
      (*same)[name] = sum;
  (*same)["oldest_ms"] =
      std::max(number_of(*same, "oldest_ms"), number_of(group, "oldest_ms"));
}

bool has_pause(const json& all, json pause) {
  pause.erase("partial");
  return std::any_of(all.begin(), all.end(), [&](json x) {
    x.erase("partial");
    return x == pause;
  });
}

// Equal pauses within a page differ in a hidden key.
void add_pauses(json& all, const json& more, bool is_first) {
  auto known = all;
  for (auto& pause : more)
    if (!has_pause(known, pause))
      all.push_back(pause);
  for (auto& pause : all)
    if (!is_first && !pause.contains("key") && !pause.contains("key_hidden")
        && (!has_pause(known, pause) || !std::ranges::contains(more, pause)))
      pause["partial"] = true;
}

void keep_largest(json& all, const json& more, std::size_t count_max,
                  auto size_of) {
  auto& rows = all.get_ref<json::array_t&>();
  rows.insert(rows.end(), more.begin(), more.end());
  std::ranges::stable_sort(rows, std::greater{}, size_of);
  rows.resize(std::min(rows.size(), count_max));
}

void add_page(json& report, const json& page, bool is_first) {
  for (auto& group : rows_of(page, "groups"))
    add_group(report["groups"], group);
  keep_largest(report["largest"], rows_of(page, "largest"), 10,
               [](const json& x) { return number_of(x, "bytes"); });
  if (page.contains("jobs"))
    keep_largest(*report.emplace("jobs", json::array()).first, page["jobs"], 3,
                 [](const json& x) {
                   return number_of(x.value("progress", json{}), "idle_ms");
                 });
  if (page.contains("contended"))
    keep_largest(*report.emplace("contended", json::array()).first,
                 page["contended"], 10,
                 [](const json& x) { return number_of(x, "waited_ms"); });
  add_pauses(report["pauses"], page.value("pauses", json::array()), is_first);
  if (page.contains("missed"))
    report["missed"].push_back(page["missed"]);
}

std::uint64_t total_of(const json& report, const char* field) {
  std::uint64_t sum = 0;
  for (auto& group : rows_of(report, "groups"))
    sum += number_of(group, field);
  return sum;
}

std::string total_count(const json& report) {
  return std::to_string(total_of(report, "count"));
}

// Even the first page covers many partitions, and can fail between two of them.
void note_partial_change(failure& error, const json& report) {
  auto body = json::parse(error.json, nullptr, false);
  error.what += "; the command may have been applied only in part";
  if (!rows_of(report, "groups").empty())
    error.what += " (to at least " + total_count(report) + " items)";
  error.hint = "remove the cause (see troupectl health), then repeat it";
  if (body.is_object()) {
    body["detail"] = error.what;
    body["hint"] = error.hint;
    error.json = body.dump();
  }
}

bool is_refused_at_once(const failure& error) {
  auto body = json::parse(error.json, nullptr, false);
  auto code = body.is_object() ? text_of(body, "error") : "";
  return error.code == exit_code::usage || code == "malformed"
         || code == "unauthenticated" || code == "forbidden"
         || code == "unknown_region" || code == "unknown_path"
         || code == "unknown_type";
}

/// Returns the sum of all pages.
json walk_pending(session& with, const std::string& target, effect changes) {
  json report{{"groups", json::array()},
              {"largest", json::array()},
              {"pauses", json::array()}};
  std::string cursor;
  try {
    do {
      auto next = target + http::percent_encode(cursor);
      auto page = with.parse(changes == effect::some ? with.post_text(next)
                                                     : with.get_text(next));
      add_page(report, page, cursor.empty());
      cursor = text_of(page, "next");
    } while (!cursor.empty());
  } catch (failure& error) {
    if (changes == effect::some
        && !(cursor.empty() && is_refused_at_once(error)))
      note_partial_change(error, report);
    else if (!cursor.empty())
      error.what += "; only a part of the region was read";
    throw;
  }
  return report;
}

/// Groups have a type, a key or neither.
std::string show_groups(const json& groups, bool colours) {
  if (groups.empty())
    return "";
  bool by_key = groups.front().contains("key");
  table out{{"KIND", by_key ? "KEY" : "TYPE", "COUNT", "BYTES", "OLDEST"}};
  for (auto& x : groups)
    out.add({text_of(x, "kind") + (x.contains("jobs") ? " (jobs)" : ""),
             printable(x.value(by_key ? "key" : "type", "(all)")),
             text_of(x, "count"), text_of(x, "bytes"),
             seconds_of(std::chrono::milliseconds(number_of(x, "oldest_ms")))});
  return out.text(colours);
}

std::string show_contended(const json& entities, bool colours) {
  table out{{"KEY", "WAITED"}};
  for (auto& x : entities)
    out.add({printable(text_of(x, "key")),
             seconds_of(std::chrono::milliseconds(number_of(x, "waited_ms")))});
  return "\nlongest waits behind holds, in the last minute:\n"
         + out.text(colours);
}

std::string show_pause(const json& pause) {
  auto line = "paused: " + pause.value("kind", "all work");
  if (pause.contains("type"))
    line += " of type " + text_of(pause, "type");
  if (pause.contains("key"))
    line += " for key '" + text_of(pause, "key") + "'";
  if (pause.contains("key_hidden"))
    line += " for one key (hidden without the role data)";
  if (pause.contains("partial"))
    line += " (not confirmed by all partitions)";
  return printable(line) + '\n';
}

void write_report(session& with, const json& report, const std::string& title) {
  if (with.as_json)
    return with.write_line(report.dump());
  with.write(title + show_groups(report["groups"], with.colours()));
  if (!report["largest"].empty())
    with.write("\nlargest backlogs:\n"
               + show_groups(report["largest"], with.colours()));
  if (report.contains("contended"))
    with.write(show_contended(report["contended"], with.colours()));
  if (report.contains("jobs"))
    with.write("\nlongest idle jobs:\n");
  for (auto& job : rows_of(report, "jobs"))
    with.write(show_job(job));
  if (auto calls = total_of(report, "calls_in_transit"))
    with.write(std::to_string(calls)
               + " call(s) of these jobs had left already, and may still take "
                 "effect\n");
  for (auto& pause : report["pauses"])
    with.write(show_pause(pause));
}

void write_pending(session& with, const json& report,
                   const std::string& title) {
  write_report(with, report, title);
  if (report.contains("missed"))
    throw failure{exit_code::refused,
                  "the command was applied only in part: the partitions "
                      + report["missed"].dump() + " did not answer",
                  "remove the cause (see troupectl health), then repeat it"};
}

std::string drop_title(const json& report, bool is_done) {
  auto spared = total_of(report, "spared_undos");
  auto title =
      std::to_string(total_of(report, "count") - (is_done ? 0 : spared))
      + (is_done ? " dropped\n" : " would be dropped\n");
  if (spared > 0)
    title += std::to_string(spared) + " undo(s) of aborted transactions "
             + (is_done ? "were" : "would be")
             + " kept; to drop them too, name their --type\n";
  return title;
}

void run_pending_command(session& with, const pending_arguments& args) {
  auto walk = [&](const char* action, effect changes) {
    return walk_pending(with, args.target(with, action), changes);
  };
  if (args.pause || args.resume) {
    auto report = walk(args.pause ? "/pause" : "/resume", effect::some);
    // A command for one key visits only its partition.
    auto* none =
        args.key ? "nothing is paused for this key\n" : "nothing is paused\n";
    write_pending(with, report,
                  report["pauses"].empty() ? none
                  : args.resume            ? "these pauses remain:\n"
                                           : "");
  } else if (args.drop && args.yes) {
    auto report = walk("/drop", effect::some);
    write_pending(with, report, drop_title(report, true));
  } else if (args.accepts_changes) {
    if (!args.yes)
      throw failure{exit_code::refused,
                    "no job was continued: its finished calls keep their old "
                    "effects, so a changed amount would no longer add up",
                    "compare the two releases; add --yes if the change is "
                    "harmless, and otherwise run the release that began them"};
    auto report = walk("/accept-changes", effect::some);
    write_pending(with, report, total_count(report) + " job(s) continue\n");
  } else {
    bool counts = args.count || args.kind || args.type || args.key;
    auto report = walk(counts ? "/count" : "", effect::none);
    write_pending(with, report,
                  args.drop ? drop_title(report, false)
                            : total_count(report) + " pending\n");
    if (args.drop)
      throw failure{exit_code::refused, "nothing was dropped",
                    "add --yes to drop this work; that cannot be undone"};
  }
}

} // namespace

void add_pending(CLI::App& app, session& with) {
  using management::pending_kinds;
  auto args = std::make_shared<pending_arguments>();
  auto* x = add_command(
      app, "pending",
      "Shows, pauses or drops entities' messages, effects, jobs and timers",
      "troupectl pending wallet --kind messages --key alice --pause");
  // `add_option` would turn an empty value into no filter at all.
  auto add_filter = [x](const char* name, auto& to, const char* help) {
    return x->add_option_function<std::string>(
        name, [&to](const std::string& value) { to = value; }, help);
  };
  x->add_option("REGION", args->region, "The region's name")->required();
  auto* kind = add_filter("--kind", args->kind, "Only this kind of work")
                   ->check(CLI::IsMember(management::names(
                       std::begin(pending_kinds), std::end(pending_kinds))));
  add_filter("--type", args->type, "Only this message type, by its full name");
  add_filter("--key", args->key, "Only the work of this entity");
  auto* count = x->add_flag("--count", args->count,
                            "Count by type (the default with a filter)");
  auto* pause = x->add_flag("--pause", args->pause, "Hold matching work back")
                    ->excludes(count);
  auto* resume = x->add_flag("--resume", args->resume,
                             "End the pauses that the filter covers")
                     ->excludes(count, pause);
  auto* drop = x->add_flag("--drop", args->drop,
                           "Show what would be deleted; with --yes, delete it")
                   ->excludes(count, pause, resume)
                   ->needs(kind);
  x->add_flag("--yes", args->yes, "Confirm --drop or --accept-changes");
  x->add_flag("--accept-changes", args->accepts_changes,
              "Let jobs continue whose payloads or next calls have changed")
      ->excludes(count, pause, resume, drop);
  x->callback([&with, args] {
    if (args->yes && !args->drop && !args->accepts_changes)
      throw failure{exit_code::usage, "--yes confirms nothing here",
                    "add --drop or --accept-changes"};
    run_pending_command(with, *args);
  });
}

} // namespace troupe::ctl
