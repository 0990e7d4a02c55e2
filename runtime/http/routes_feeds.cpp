// Streams from outside that bring messages to regions. Their readers are
// partitions, which are asked as any other.
#include <troupe/runtime/http/feed_readers.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/to_json.hpp>

#include <algorithm>
#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/http/redaction.hpp>
#include <utility>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

json to_json(const caller& who, const feed::reader_region& of,
             reader_status x) {
  for (auto& one : *x.now.mutable_failing())
    redact(who, of.region, *one.mutable_why());
  auto failing = json::array();
  for (auto& one : x.now.failing())
    failing.push_back({{"partition", one.partition()},
                       {"number", one.number()},
                       {"tries", one.tries()},
                       {"why", one.why()}});
  auto oldest = std::chrono::duration<double>(
                    std::chrono::system_clock::now().time_since_epoch()
                    - std::chrono::nanoseconds{x.now.open_since()})
                    .count();
  return {{"region", of.region},
          {"stream", of.stream},
          {"state", x.now.paused()            ? "paused"
                    : x.now.trouble().empty() ? "reading"
                                              : "waiting"},
          {"why", name_json(x.now.trouble())},
          {"reader", name_json(x.node)},
          {"position", x.now.position()},
          {"lag", x.now.lag()},
          {"last", x.now.last()},
          {"oldest_s",
           x.now.open_since() == 0 ? json{} : json(std::max(0.0, oldest))},
          {"behind", x.now.behind()},
          {"failing", std::move(failing)}};
}

/// Of a reader that does not answer.
json to_json(const feed::reader_region& of, const api_error& why) {
  return {{"region", of.region},
          {"stream", of.stream},
          {"state", "unknown"},
          {"why", why.detail}};
}

milliseconds get_feeds(api_call& call, respond done) {
  auto answer = [done, who = call.who](const std::vector<feed_row>& all) {
    auto rows = json::array();
    for (auto& one : all)
      rows.push_back(one.said ? to_json(who, one.of, *one.said)
                              : to_json(one.of, one.said.error()));
    done(api_answer{200, to_line({{"feeds", std::move(rows)}})});
  };
  auto timeout = call.limits.message_timeout;
  if (ask_readers(call.backend, timeout, answer))
    return timeout;
  answer({});
  return {};
}

/// The partition that waits for this message. An error: none does.
result<partition_id> where_fails(const proto::FeedStatus& now,
                                 std::uint64_t number) {
  std::string others;
  for (auto& one : now.failing()) {
    if (one.number() == number)
      return one.partition();
    others += (others.empty() ? "" : ", ") + std::to_string(one.number());
  }
  return api_error{api_errc::refused,
                   "message " + std::to_string(number) + " is not failing",
                   others.empty() ? std::string{"no message is failing"}
                                  : "failing messages: " + others};
}

milliseconds refuse_command(const respond& done, const api_error& error) {
  done(to_answer(error));
  return {};
}

result<feed::reader_region> parse_feed(const api_call& call) {
  feed::reader_region of{call.args[0], call.args[1]};
  if (call.backend.partition_count(of.name()))
    return of;
  return api_error{api_errc::unknown_region,
                   "no stream '" + of.stream + "' is read for region '"
                       + of.region + "'",
                   "list them with GET /v1/feeds, or troupectl feeds"};
}

result<std::uint64_t> parse_sequence(const api_call& call, const char* name) {
  auto given = call.query.find(name);
  if (given == call.query.end())
    return api_error{api_errc::malformed, "the message's number is missing",
                     "write ?number=4711, as GET /v1/feeds shows it"};
  return parse_number(name, given->second);
}

callback<reader_status> showing(const caller& who,
                                const feed::reader_region& of, respond done) {
  return [who, of, done = std::move(done)](result<reader_status> x) {
    done(x ? api_answer{200, to_line(to_json(who, of, *x))}
           : to_answer(x.error()));
  };
}

milliseconds control_feed(api_call& call, respond done,
                          const proto::ControlFeed& command) {
  auto of = parse_feed(call);
  if (!of)
    return refuse_command(done, of.error());
  if (call.backend.status().map_level < map_level_containment)
    return refuse_command(
        done, {api_errc::refused, "the cluster's map level lacks this command",
               "upgrade all nodes, then: troupectl upgrade finish"});
  auto timeout = call.limits.message_timeout;
  ask_reader(call.backend, *of, command, timeout,
             showing(call.who, *of, std::move(done)));
  return timeout;
}

template <bool Paused>
milliseconds post_paused(api_call& call, respond done) {
  proto::ControlFeed command;
  command.set_paused(Paused);
  return control_feed(call, std::move(done), command);
}

milliseconds post_seek(api_call& call, respond done) {
  proto::ControlFeed command;
  auto& seek = *command.mutable_seek();
  if (auto given = call.query.find("number");
      given == call.query.end() || given->second != "end") {
    auto number = parse_sequence(call, "number");
    if (!number)
      return refuse_command(done, number.error());
    seek.set_number(std::max<std::uint64_t>(1, *number));
  }
  if (auto given = call.query.find("reprocess"); given != call.query.end()) {
    auto flag = parse_flag(given->first, given->second);
    if (!flag)
      return refuse_command(done, flag.error());
    seek.set_reprocess(*flag);
  }
  return control_feed(call, std::move(done), command);
}

milliseconds skip_range(api_call& call, respond done) {
  auto first = parse_sequence(call, "number");
  auto last = parse_sequence(call, "last");
  if (!first || !last)
    return refuse_command(done, first ? last.error() : first.error());
  if (*first > *last)
    return refuse_command(done, {api_errc::malformed,
                                 "the range ends before it begins",
                                 "write the smaller number first"});
  proto::ControlFeed command;
  command.mutable_skip_failing()->set_first(*first);
  command.mutable_skip_failing()->set_last(*last);
  return control_feed(call, std::move(done), command);
}

/// Asks which partition has the message, and then that it is sent once more, or
/// left out.
milliseconds post_command(api_call& call, respond done, bool skip) {
  auto named = parse_feed(call);
  auto number = parse_sequence(call, "number");
  if (!named || !number)
    return refuse_command(done, named ? number.error() : named.error());
  auto& of = *named;
  auto timeout = call.limits.message_timeout;
  auto show = showing(call.who, of, done);
  ask_reader(
      call.backend, of, proto::GetFeed{}, timeout,
      [=, &backend = call.backend, number = *number](result<reader_status> x) {
        if (!x)
          return done(to_answer(x.error()));
        auto where = where_fails(x->now, number);
        if (!where)
          return done(to_answer(where.error()));
        if (skip) {
          proto::SkipFeed what;
          what.set_partition(*where);
          what.set_number(number);
          return ask_reader(backend, of, what, timeout, show);
        }
        proto::RetryFeed what;
        what.set_partition(*where);
        ask_reader(backend, of, what, timeout, show);
      });
  return 2 * timeout;
}

milliseconds post_retry(api_call& call, respond done) {
  return post_command(call, std::move(done), false);
}

milliseconds post_skip(api_call& call, respond done) {
  if (call.query.contains("last"))
    return skip_range(call, std::move(done));
  return post_command(call, std::move(done), true);
}

} // namespace

std::span<const route> feed_routes() {
  static const route table[] = {
      {"GET",
       "/v1/feeds",
       role::read,
       {},
       get_feeds,
       {"listFeeds",
        "The streams that feed regions, with offsets, lag and failing "
        "messages.",
        "", 200, "FeedList"}},
      {"POST",
       "/v1/feeds/{region}/{stream}/retry",
       role::operate,
       {"number"},
       post_retry,
       {"retryFeed",
        "Redelivers the failing stream message with this sequence number.", "",
        200, "Feed"}},
      {"POST",
       "/v1/feeds/{region}/{stream}/skip",
       role::operate,
       {"number", "last"},
       post_skip,
       {"skipFeed",
        "Skips one failing stream message, or all that fail up to `last`.", "",
        200, "Feed"}},
      {"POST",
       "/v1/feeds/{region}/{stream}/pause",
       role::operate,
       {},
       post_paused<true>,
       {"pauseFeed", "Stops delivering the stream's messages.", "", 200,
        "Feed"}},
      {"POST",
       "/v1/feeds/{region}/{stream}/resume",
       role::operate,
       {},
       post_paused<false>,
       {"resumeFeed", "Resumes a paused feed.", "", 200, "Feed"}},
      {"POST",
       "/v1/feeds/{region}/{stream}/seek",
       role::admin,
       {"number", "reprocess"},
       post_seek,
       {"seekFeed",
        "Sets the next message of a paused feed: a sequence number, or `end`.",
        "", 200, "Feed"}},
  };
  return table;
}

} // namespace troupe::http
