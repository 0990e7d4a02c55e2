// Streams from outside that bring messages to regions. Their readers are
// partitions, which are asked as any other.
#include <troupe/runtime/http/api/feed_readers.hpp>
#include <troupe/runtime/http/api/route.hpp>

#include <algorithm>
#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/management/feeds.hpp>
#include <utility>

namespace troupe::http {

namespace {

feed_view view_of(const caller& who, const feed::reader_region& of,
                  const result<reader_status>& status) {
  if (!status)
    return {of.region, of.stream, "unknown", status.error().detail};
  auto& now = status->now;
  feed_progress progress{status->node, now.position(), now.lag(), now.last()};
  std::chrono::duration<double> oldest =
      std::chrono::system_clock::now().time_since_epoch()
      - std::chrono::nanoseconds{now.open_since()};
  if (now.open_since() != 0)
    progress.oldest_s = std::max(0.0, oldest.count());
  progress.behind = now.behind();
  for (auto& x : now.failing()) {
    progress.failing.push_back({x.partition(), x.number(), x.tries(), x.why()});
    redact(who, of.region, progress.failing.back().why);
  }
  auto* state = now.paused()            ? "paused"
                : now.trouble().empty() ? "reading"
                                        : "waiting";
  return {of.region, of.stream, state, now.trouble(), std::move(progress)};
}

pending get_feeds(api_call& call, callback<feed_list> done) {
  auto answer = [done, who = call.who](const std::vector<feed_row>& all) {
    feed_list list;
    for (auto& one : all)
      list.feeds.push_back(view_of(who, one.of, one.said));
    done(std::move(list));
  };
  if (ask_readers(call.backend, call.limits.message_timeout, answer))
    return call.limits.message_timeout;
  answer({});
  return std::chrono::milliseconds{0};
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

result<feed::reader_region> parse_feed(const api_call& call) {
  feed::reader_region of{call.args[0], call.args[1]};
  if (call.view().partition_count(of.name()))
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
                                const feed::reader_region& of,
                                callback<feed_view> done) {
  return converting(std::move(done), [who, of](const reader_status& status) {
    return view_of(who, of, status);
  });
}

pending control_feed(api_call& call, callback<feed_view> done,
                     const proto::ControlFeed& command) {
  auto of = parse_feed(call);
  if (!of)
    return of.error();
  auto timeout = call.limits.message_timeout;
  ask_reader(call.backend, *of, command, timeout,
             showing(call.who, *of, std::move(done)));
  return timeout;
}

template <bool Paused>
pending post_paused(api_call& call, callback<feed_view> done) {
  proto::ControlFeed command;
  command.set_paused(Paused);
  return control_feed(call, std::move(done), command);
}

pending post_seek(api_call& call, callback<feed_view> done) {
  proto::ControlFeed command;
  auto& seek = *command.mutable_seek();
  if (auto given = call.query.find("number");
      given == call.query.end() || given->second != "end") {
    auto number = parse_sequence(call, "number");
    if (!number)
      return number.error();
    seek.set_number(std::max<std::uint64_t>(1, *number));
  }
  if (auto given = call.query.find("reprocess"); given != call.query.end()) {
    auto flag = parse_flag(given->first, given->second);
    if (!flag)
      return flag.error();
    seek.set_reprocess(*flag);
  }
  return control_feed(call, std::move(done), command);
}

pending skip_range(api_call& call, callback<feed_view> done) {
  auto first = parse_sequence(call, "number");
  auto last = parse_sequence(call, "last");
  if (!first || !last)
    return first ? last.error() : first.error();
  if (*first > *last)
    return api_error{api_errc::malformed, "the range ends before it begins",
                     "write the smaller number first"};
  proto::ControlFeed command;
  command.mutable_skip_failing()->set_first(*first);
  command.mutable_skip_failing()->set_last(*last);
  return control_feed(call, std::move(done), command);
}

/// Asks which partition has the message, and then that it is sent once more, or
/// left out.
pending post_command(api_call& call, callback<feed_view> done, bool skip) {
  auto named = parse_feed(call);
  auto number = parse_sequence(call, "number");
  if (!named || !number)
    return named ? number.error() : named.error();
  auto& of = *named;
  auto timeout = call.limits.message_timeout;
  auto show = showing(call.who, of, done);
  ask_reader(
      call.backend, of, proto::GetFeed{}, timeout,
      [=, &backend = call.backend, number = *number](result<reader_status> x) {
        if (!x)
          return done(x.error());
        auto where = where_fails(x->now, number);
        if (!where)
          return done(where.error());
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

pending post_retry(api_call& call, callback<feed_view> done) {
  return post_command(call, std::move(done), false);
}

pending post_skip(api_call& call, callback<feed_view> done) {
  if (call.query.contains("last"))
    return skip_range(call, std::move(done));
  return post_command(call, std::move(done), true);
}

} // namespace

std::vector<route> feed_routes() {
  return {
      route("GET /v1/feeds", role::read, "listFeeds", get_feeds,
            "The streams that feed regions, with offsets, lag and failing "
            "messages."),
      route("POST /v1/feeds/{region}/{stream}/retry?number", role::operate,
            "retryFeed", post_retry,
            "Redelivers the failing stream message with this sequence number."),
      route("POST /v1/feeds/{region}/{stream}/skip?number&last", role::operate,
            "skipFeed", post_skip,
            "Skips one failing stream message, or all that fail up to `last`."),
      route("POST /v1/feeds/{region}/{stream}/pause", role::operate,
            "pauseFeed", post_paused<true>,
            "Stops delivering the stream's messages."),
      route("POST /v1/feeds/{region}/{stream}/resume", role::operate,
            "resumeFeed", post_paused<false>, "Resumes a paused feed."),
      route("POST /v1/feeds/{region}/{stream}/seek?number&reprocess",
            role::admin, "seekFeed", post_seek,
            "Sets the next message of a paused feed: a sequence number, or "
            "`end`."),
  };
}

} // namespace troupe::http
