#include <regex>
#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <memory>
#include <string>

namespace troupe::ctl {

namespace {

struct feed_command {
  std::string region;
  std::string stream;
  std::string number; // or a range, or "end"
  bool reprocess = false;

  std::string target(const std::string& verb) const {
    auto path = "/v1/feeds/" + http::percent_encode(region) + '/'
                + http::percent_encode(stream) + '/' + verb;
    if (number.empty())
      return path;
    auto dash = number.find('-');
    path += "?number=" + number.substr(0, dash);
    if (dash != std::string::npos)
      path += "&last=" + number.substr(dash + 1);
    return reprocess ? path + "&reprocess=true" : path;
  }
};

/// One line for each message that fails, with the way out.
std::string show_failing(const json& feed) {
  std::string out;
  for (auto& one : feed.value("failing", json::array()))
    out +=
        printable("message " + text_of(one, "number") + " of "
                  + text_of(feed, "stream") + " failed " + text_of(one, "tries")
                  + " times in partition " + text_of(one, "partition") + " of "
                  + text_of(feed, "region") + ": " + text_of(one, "why"))
        + '\n';
  return out;
}

std::string show_feeds(const json& x, bool colours) {
  auto feeds = x.value("feeds", json::array());
  if (feeds.empty())
    return "no stream is read\n";
  table out({"REGION", "STREAM", "STATE", "READER", "POSITION", "LAG",
             "OLDEST S", "BEHIND", "FAILING"});
  std::string more;
  for (auto& one : feeds) {
    auto failing = one.value("failing", json::array()).size();
    out.add({text_of(one, "region"), text_of(one, "stream"),
             text_of(one, "state"), text_of(one, "reader"),
             text_of(one, "position"), text_of(one, "lag"),
             text_of(one, "oldest_s"), text_of(one, "behind"),
             std::to_string(failing)});
    if (auto why = text_of(one, "why"); !why.empty())
      more += printable(text_of(one, "stream") + " for "
                        + text_of(one, "region") + ": " + why)
              + '\n';
    more += show_failing(one);
  }
  return out.text(colours) + more;
}

std::string show_position(const json& feed) {
  return printable("the feed is " + text_of(feed, "state") + " after message "
                   + text_of(feed, "position"))
         + '\n';
}

std::string show_remaining(const json& feed) {
  auto left = show_failing(feed);
  return left.empty() ? "no message fails any more\n" : left;
}

struct feed_verb {
  std::string name;
  const char* description;
  std::string (*show)(const json&);
  const char* number_pattern = nullptr; // null: it takes no number
  const char* number_help = nullptr;
};

void add_feed_command(CLI::App& to, session& with, const feed_verb& verb) {
  auto command = std::make_shared<feed_command>();
  auto* x = add_command(to, verb.name, verb.description,
                        "troupectl feed " + verb.name + " order ORDERS"
                            + (verb.number_pattern ? " 4711" : ""));
  x->add_option("REGION", command->region, "The region fed by the stream")
      ->required();
  x->add_option("STREAM", command->stream, "The stream's name")->required();
  if (verb.number_pattern)
    x->add_option("NUMBER", command->number, verb.number_help)
        ->required()
        ->check([verb](const std::string& text) {
          return std::regex_match(text, std::regex{verb.number_pattern})
                     ? std::string{}
                     : "'" + text
                           + "' is not valid. Expected: " + verb.number_help;
        });
  if (verb.name == "seek")
    x->add_flag("--reprocess", command->reprocess,
                "Run messages again that partitions have already processed");
  x->callback([&with, command, verb] {
    with.record(with.post_text(command->target(verb.name)), verb.show);
  });
}

} // namespace

void add_feed_commands(CLI::App& app, session& with) {
  auto* x = add_command(app, "feeds", "List the streams that feed regions",
                        "troupectl feeds");
  x->callback([&with] {
    with.record(with.get_text("/v1/feeds"), [&](const json& answer) {
      return show_feeds(answer, with.colours());
    });
  });
  x = add_command(app, "feed",
                  "Pause, resume or reposition a feed, or skip messages",
                  "troupectl feed skip order ORDERS 4711");
  x->require_subcommand(1);
  for (const feed_verb& verb : std::initializer_list<feed_verb>{
           {"retry", "Redeliver a failing message now", show_remaining,
            "[1-9][0-9]{0,19}", "A sequence number, as shown by 'feeds'"},
           {"skip", "Skip a failing message, or all that fail in a range",
            show_remaining, "[1-9][0-9]{0,19}(-[0-9]{1,20})?",
            "A sequence number, or a range such as 100-2000"},
           {"pause", "Stop delivering messages", show_position},
           {"resume", "Resume a paused feed", show_position},
           {"seek", "Set the next message of a paused feed", show_position,
            "[1-9][0-9]{0,19}|end", "A sequence number, or 'end'"}})
    add_feed_command(*x, with, verb);
}

} // namespace troupe::ctl
