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
  bool waits = false;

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
           + seconds_of(std::chrono::milliseconds(number_of(view, "lag_ms")));
  return view.contains("entries") ? text_of(view, "entries") + " entries"
                                  : text_of(view, "rejected") + " rejected";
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
    if (x.contains("error"))
      errors +=
          printable(text_of(x, "name") + ": " + text_of(x, "error")) + '\n';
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
        && (state != "complete" || number_of(x, "lag_ms") > 1000))
      text += (text.empty() ? "" : "; ") + text_of(x, "name") + ": " + state
              + ", " + text_of(x, "visited") + " visited, " + view_detail(x)
              + (x.contains("error") ? ", " + text_of(x, "error") : "");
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
  auto* drop =
      views
          ->add_option("--drop", args->name,
                       "Remove this migration, or undeclared index or mirror")
          ->excludes(rebuild);
  views->callback([&with, args, rebuild, drop] {
    report_views(with, *args,
                 *rebuild || *drop
                     ? with.post_text(args->path(*drop ? "drop" : "rebuild"))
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
