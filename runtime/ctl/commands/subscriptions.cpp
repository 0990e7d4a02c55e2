#include <troupe/runtime/ctl/commands/commands.hpp>

#include <thread>

#include <troupe/runtime/ctl/output/show.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

struct subscribe_options {
  std::string region;
  std::optional<std::string> key;
  std::string type;
  std::string message = "{}";
  std::uint64_t count = 0; // 0: no limit
};

std::string route_of(const subscribe_options& options, const char* verb) {
  return "/v1/regions/" + http::percent_encode(options.region) + '/' + verb
         + (options.key ? "?key=" + http::percent_encode(*options.key) : "");
}

/// Prints the events of one subscription, over as many connections as it takes.
class item_printer {
public:
  item_printer(session& with, const subscribe_options& options)
      : with_(with),
        left_(options.count),
        target_(route_of(options, "subscribe") + (options.key ? '&' : '?')
                + "type=" + http::percent_encode(options.type)
                + "&message=" + http::percent_encode(options.message)) {}

  void run() {
    auto heard_at = client::clock::now();
    while (!is_done_) {
      try {
        follow();
      } catch (const failure& why) {
        if (!has_begun_ || !may_pass(why)
            || (!is_live_
                && client::clock::now() > heard_at + with_.wait_timeout()))
          throw;
      }
      if (is_done_)
        return;
      if (is_live_) {
        heard_at = client::clock::now();
        print(R"({"kind":"gap"})");
      }
      with_.node().pass_over();
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
  }

private:
  // A node that lives sends a comment at least every 15 seconds.
  void follow() {
    bool is_end = false;
    with_.node().follow(
        target_,
        std::max<client::milliseconds>(with_.request_timeout(),
                                       std::chrono::seconds{20}),
        client::clock::time_point::max(),
        [&](std::string_view line) {
          constexpr std::string_view data = "data: ";
          is_end = is_end || line == "event: end";
          if (line.starts_with(data))
            is_end ? throw_end(line.substr(data.size()))
                   : print(line.substr(data.size()));
          return !is_done_;
        },
        true);
  }

  [[noreturn]] void throw_end(std::string_view text) {
    auto why = with_.parse(text);
    throw failure{exit_code::refused,
                  text_of(why, "error") + ": " + text_of(why, "detail"),
                  text_of(why, "hint"), std::string{text}};
  }

  // A node may be restarting, or cut off.
  bool may_pass(const failure& why) {
    auto code = why.json.empty() ? "" : text_of(with_.parse(why.json), "error");
    return code.empty() || code == "starting" || code == "stopping"
           || code == "no_quorum";
  }

  void print(std::string_view text) {
    auto item = with_.parse(text);
    auto kind = text_of(item, "kind");
    has_begun_ = true;
    is_live_ = kind != "gap";
    is_done_ = kind == "publication" && left_ > 0 && --left_ == 0;
    if (with_.as_json)
      return with_.write_line(text);
    if (!is_live_)
      return with_.write_line("gap: publications may be missing here");
    with_.write_line(printable(
        (kind == "welcome" ? "welcome: " : "") + text_of(item, "type") + ' '
        + item["message"].dump(-1, ' ', false,
                               json::error_handler_t::replace)));
  }

  session& with_;
  std::uint64_t left_;
  const std::string target_;
  bool has_begun_ = false;
  bool is_live_ = false;
  bool is_done_ = false;
};

std::string show_subscribers(const json& count, bool colours) {
  if (!count.value("publishes", false))
    return printable("region " + text_of(count, "region")
                     + " declares no subscriptions")
           + '\n';
  auto out = "subscribers: " + text_of(count, "subscribers")
             + ", keys: " + text_of(count, "keys") + ", unacknowledged bytes: "
             + text_of(count, "queued_bytes") + '\n';
  if (number_of(count, "unanswered_partitions") > 0)
    out += "partitions that did not answer: "
           + text_of(count, "unanswered_partitions") + '\n';
  table rows{{"KEY", "SUBSCRIBERS"}};
  for (auto& one : rows_of(count, "largest"))
    rows.add({text_of(one, "key"), text_of(one, "subscribers")});
  return number_of(count, "keys") == 0 ? out : out + '\n' + rows.text(colours);
}

} // namespace

void add_subscriptions(CLI::App& app, session& with) {
  auto options = std::make_shared<subscribe_options>();
  auto* command = add_command(
      app, "subscribe", "Subscribe to a key and show its publications",
      "troupectl subscribe room --key lobby rooms.Join '{\"name\": \"ops\"}'");
  command->add_option("REGION", options->region, "The region's name")
      ->required();
  command->add_option("--key", options->key, "The key; a singleton needs none");
  command->add_option("TYPE", options->type, "The request's full protobuf name")
      ->required();
  command->add_option("JSON", options->message,
                      "The request in protobuf's JSON form");
  command
      ->add_option("--count", options->count,
                   "Stop after this many publications")
      ->check(not_zero);
  command->callback([&with, options] { item_printer{with, *options}.run(); });

  command =
      add_command(app, "subscribers",
                  "Count a region's subscribers, and show its largest keys",
                  "troupectl subscribers room");
  command->add_option("REGION", options->region, "The region's name")
      ->required();
  command->add_option("--key", options->key, "Count only this key");
  command->callback([&with, options] {
    with.record(with.get_text(route_of(*options, "subscribers")),
                [&](const json& count) {
                  return show_subscribers(count, with.colours());
                });
  });
}

} // namespace troupe::ctl
