#include <memory>
#include <thread>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/commands/commands.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct view_arguments {
  std::string region;
  std::string name;
  std::string type;
  std::string message = "{}";
  std::optional<std::uint32_t> rate;
  std::optional<std::string> key;
  bool waits = false;
  bool takes_over = false;

  std::string path() const {
    return "/v1/regions/" + http::percent_encode(region) + "/views";
  }
  std::string path(const std::string& action) const {
    return path() + '/' + http::percent_encode(name) + '/' + action;
  }
};

std::string view_detail(const json& view) {
  if (view.contains("unsent"))
    return text_of(view, "unsent") + " unsent, lag "
           + seconds_of(std::chrono::milliseconds(number_of(view, "lag_ms")))
           + (view.contains("refused")
                  ? ", " + text_of(view, "refused") + " refused"
                  : "")
           + (view.contains("stale") ? ", stale" : "");
  return view.contains("entries") ? text_of(view, "entries") + " entries"
                                  : text_of(view, "rejected") + " rejected";
}

bool awaits_refused_rows(const json& view) {
  return view.contains("refused") && text_of(view, "state") == "in_progress"
         && number_of(view, "unsent") == 0;
}

constexpr auto refusal_advice =
    "a rebuild ends only after its refused rows: use --retry or --skip";

std::string view_remarks(const json& view) {
  std::string lines;
  auto add = [&](const std::string& text) {
    lines += printable(text_of(view, "name") + ": " + text) + '\n';
  };
  if (view.contains("error"))
    add(text_of(view, "error"));
  for (auto& row : rows_of(view, "refused_rows"))
    add("refused key '" + text_of(row, "key") + "': " + text_of(row, "error"));
  if (awaits_refused_rows(view))
    add(refusal_advice);
  if (view.contains("obsolete_below"))
    add("its function cannot erase rows; since its last rebuild, the "
        "destination's rows with a version below "
        + text_of(view, "obsolete_below") + " are obsolete");
  return lines;
}

std::string show_views(bool colours, const json& report) {
  if (rows_of(report, "views").empty())
    return "the region has no indexes, mirrors or migrations\n";
  table rows{{"NAME", "KIND", "STATE", "PARTITIONS", "VISITED", "DETAIL"}};
  std::string errors;
  for (auto& x : rows_of(report, "views")) {
    rows.add({text_of(x, "name"), text_of(x, "kind"), text_of(x, "state"),
              text_of(x, "complete_partitions") + '/'
                  + text_of(report, "partitions"),
              text_of(x, "visited"), view_detail(x)});
    errors += view_remarks(x);
  }
  return rows.text(colours) + errors;
}

// Empty if no view is left to wait for.
std::string unfinished_views(const json& report, const std::string& name) {
  if (!rows_of(report, "missed").empty())
    return "some partitions do not answer";
  std::string text;
  for (auto& x : rows_of(report, "views"))
    if (auto state = text_of(x, "state");
        (name.empty() || text_of(x, "name") == name) && state != "undeclared"
        && (state != "complete" || x.contains("stale")
            || number_of(x, "lag_ms") > 1000))
      text +=
          (text.empty() ? "" : "; ") + text_of(x, "name") + ": " + state + ", "
          + text_of(x, "visited") + " visited, " + view_detail(x)
          + (x.contains("error") ? ", " + text_of(x, "error") : "")
          + (awaits_refused_rows(x) ? std::string{"; "} + refusal_advice : "");
  return printable(text);
}

void report_views(session& with, const view_arguments& args, std::string text) {
  using clock = std::chrono::steady_clock;
  auto missed = with.parse(text).value("missed", json::array());
  auto deadline = with.timeout ? clock::now() + with.wait_timeout()
                               : clock::time_point::max();
  for (std::string shown; args.waits && missed.empty();) {
    auto rest = unfinished_views(with.parse(text), args.name);
    if (rest.empty())
      break;
    if (clock::now() > deadline)
      throw failure{exit_code::refused,
                    "not complete before the timeout: " + rest,
                    "the work continues in the cluster"};
    if (std::exchange(shown, rest) != rest)
      with.progress(rest);
    std::this_thread::sleep_for(std::chrono::seconds{1});
    text = with.get_text(args.path());
  }
  with.record(text, std::bind_front(show_views, with.colours()));
  if (!missed.empty())
    throw failure{
        exit_code::refused,
        "the partitions " + missed.dump() + " did not answer",
        "remove the cause (see troupectl health), then repeat the command"};
}

// Each request skips one page of each partition.
void skip_rows(session& with, const view_arguments& args) {
  auto target = args.path("skip")
                + (args.key ? "?key=" + http::percent_encode(*args.key) : "");
  std::uint64_t count = 0;
  std::string text;
  for (std::uint64_t more = 1; more > 0 && !(args.key && count > 0);
       count += more) {
    text = with.post_text(target);
    more = 0;
    auto report = with.parse(text);
    for (auto& one : rows_of(report, "views"))
      more += number_of(one, "skipped");
  }
  with.progress(std::to_string(count)
                + " row(s) skipped; the destination lacks their latest states");
  report_views(with, args, text);
}

} // namespace

void add_view_commands(CLI::App& app, session& with) {
  auto args = std::make_shared<view_arguments>();
  auto* views = add_command(app, "views",
                            "Shows a region's indexes, mirrors and migrations",
                            "troupectl views order --rebuild reports --wait");
  auto* migrate = add_command(
      app, "migrate", "Sends one message to every stored entity of a region",
      "troupectl migrate customer split-names shop.SplitName --wait");
  for (auto* one : {views, migrate}) {
    one->add_option("REGION", args->region, "The region's name")->required();
    one->add_flag("--wait", args->waits, "Show the progress until the end");
  }
  auto* rebuild = views->add_option(
      "--rebuild", args->name,
      "Build this index again, or resend all states to this mirror");
  views
      ->add_flag("--take-over", args->takes_over,
                 "Also if the destination belongs to another mirror or cluster")
      ->needs(rebuild);
  auto* drop =
      views
          ->add_option("--drop", args->name,
                       "Remove this migration, or undeclared index or mirror")
          ->excludes(rebuild);
  auto* retry = views
                    ->add_option("--retry", args->name,
                                 "Send the refused rows of this mirror again")
                    ->excludes(rebuild, drop);
  auto* skip = views
                   ->add_option("--skip", args->name,
                                "Give up the refused rows of this mirror")
                   ->excludes(rebuild, drop, retry);
  views->add_option("--key", args->key, "Skip only this key's row")
      ->needs(skip);
  views->callback([&with, args, rebuild, drop, retry, skip] {
    if (*skip)
      return skip_rows(with, *args);
    const auto* action = *drop              ? "drop"
                         : *retry           ? "retry"
                         : args->takes_over ? "take-over"
                                            : "rebuild";
    report_views(with, *args,
                 *rebuild || *drop || *retry
                     ? with.post_text(args->path(action))
                     : with.get_text(args->path()));
  });

  migrate
      ->add_option("NAME", args->name,
                   "A name for the migration, which runs once")
      ->required();
  migrate->add_option("TYPE", args->type, "The message's full protobuf name")
      ->required();
  migrate->add_option("JSON", args->message, "The message's fields");
  migrate->add_option("--rate", args->rate,
                      "Entities per second: 10000 at first; 0 pauses");
  migrate->callback([&with, args] {
    auto target = args->path("migrate/" + http::percent_encode(args->type));
    if (args->rate)
      target += "?rate=" + std::to_string(*args->rate);
    report_views(with, *args, with.post_text(target, args->message));
  });
}

} // namespace troupe::ctl
