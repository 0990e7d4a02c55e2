#include <troupe/runtime/http/feed_readers.hpp>
#include <troupe/runtime/http/problems.hpp>
#include <troupe/runtime/http/redaction.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/to_json.hpp>

#include <algorithm>
#include <memory>
#include <mutex>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

milliseconds get_status(api_call& call, respond done) {
  done(api_answer{200, to_line(with_age(to_json(call.backend.status()),
                                        call.backend.health()))});
  return {};
}

milliseconds get_nodes(api_call& call, respond done) {
  bool all = false;
  if (auto i = call.query.find("all"); i != call.query.end()) {
    auto flag = parse_flag(i->first, i->second);
    if (!flag) {
      done(to_answer(flag.error()));
      return {};
    }
    all = *flag;
  }
  auto list = json::array();
  for (auto& row : call.backend.nodes()) {
    for (auto& one : row.failed_starts)
      redact(call.who, one.region, one.failure);
    if (all || row.state != node_state::left)
      list.push_back(to_json(row));
  }
  done(api_answer{200, to_line(with_age({{"nodes", std::move(list)}},
                                        call.backend.health()))});
  return {};
}

// What the node that reads it says of a stream.
feed_trouble trouble_of(const feed_row& feed) {
  auto& now = feed.said->now;
  feed_trouble out{.region = feed.of.region,
                   .stream = feed.of.stream,
                   .why = now.trouble(),
                   .paused = now.paused(),
                   .last = now.last()};
  for (auto& one : now.failing())
    if (one.held())
      out.add_held(one.number(), one.tries(), one.why());
  return out;
}

/// Answers when all have given their share of what is wrong.
class health_report {
public:
  health_report(caller who, health now, std::size_t shares, respond done)
      : who_(std::move(who)),
        now_(std::move(now)),
        awaited_(shares),
        done_(std::move(done)) {}

  void add(std::vector<problem> share) {
    std::unique_lock guard{mutex_};
    std::ranges::move(share, std::back_inserter(all_));
    if (--awaited_ > 0)
      return;
    guard.unlock();
    sort(all_);
    auto list = json::array();
    bool healthy = true;
    for (auto& one : all_) {
      redact(who_, one);
      healthy = healthy && one.remark;
      list.push_back(to_json(one));
    }
    json out{{"healthy", healthy}, {"problems", std::move(list)}};
    done_(api_answer{200, to_line(with_age(std::move(out), now_))});
  }

private:
  caller who_;
  health now_;
  std::mutex mutex_;
  std::size_t awaited_;
  std::vector<problem> all_;
  respond done_;
};

// Other nodes, and readers on them, have a moment to say how they fare.
milliseconds get_health(api_call& call, respond done) {
  constexpr milliseconds moment{700};
  auto now = call.backend.health();
  auto report =
      std::make_shared<health_report>(call.who, now, 3, std::move(done));
  report->add(problems_of(call.backend));
  auto with_feeds = [report, self = call.backend.status().name](
                        const std::vector<feed_row>& feeds) {
    std::vector<problem> all;
    for (auto& one : feeds)
      if (one.said && one.said->node != self) // its own are there already
        std::ranges::move(problems_of(trouble_of(one)),
                          std::back_inserter(all));
    report->add(std::move(all));
  };
  if (!now.quorum || !ask_readers(call.backend, moment, with_feeds))
    report->add({});
  call.backend.ask_others(
      moment, [report](auto theirs) { report->add(std::move(theirs)); });
  return moment;
}

milliseconds get_settings(api_call& call, respond done) {
  auto list = json::array();
  for (auto& row : call.backend.settings())
    list.push_back(to_json(row));
  done(api_answer{200, to_line({{"settings", std::move(list)}})});
  return {};
}

api_answer health_answer(bool good, const health& x) {
  if (good)
    return {200, "ok\n", "text/plain; charset=utf-8"};
  auto why = x.reason.empty() ? "no reason given" : x.reason;
  return {503, why + '\n', "text/plain; charset=utf-8", {{"Retry-After", "1"}}};
}

milliseconds get_live(api_call& call, respond done) {
  auto x = call.backend.health();
  done(health_answer(x.live, x));
  return {};
}

milliseconds get_ready(api_call& call, respond done) {
  auto x = call.backend.health();
  if (call.who.refusal(role::read)) // strangers need no names and addresses
    x.reason = x.reason.substr(0, x.reason.find(':'));
  if (x.is_stopping)
    x.reason = "the node is stopping";
  done(health_answer(x.live && x.ready && !x.is_stopping, x));
  return {};
}

milliseconds get_metrics(api_call& call, respond done) {
  done(api_answer{200, call.backend.metrics_text(),
                  "text/plain; version=0.0.4; charset=utf-8"});
  return {};
}

} // namespace

std::span<const route> status_routes() {
  static const route table[] = {
      {"GET",
       "/v1/status",
       role::read,
       {},
       get_status,
       {"getStatus", "The status of this node and its view of the cluster.", "",
        200, "Status"}},
      {"GET",
       "/v1/nodes",
       role::read,
       {"all"},
       get_nodes,
       {"listNodes",
        "The nodes and their partition counts. `all=1` includes nodes that "
        "left.",
        "", 200, "NodeList"}},
      {"GET",
       "/v1/health",
       role::read,
       {},
       get_health,
       {"getHealth",
        "Problems of the cluster and all its nodes, each with a suggested "
        "action.",
        "", 200, "Health"}},
      {"GET",
       "/v1/settings",
       role::read,
       {},
       get_settings,
       {"listSettings",
        "This node's settings with their defaults, units and sources.", "", 200,
        "SettingList"}},
      {"GET",
       "/healthz",
       role::none,
       {},
       get_live,
       {"checkLiveness",
        "Liveness probe: 200 if the node is alive, otherwise 503. Plain text.",
        "", 200, "text/plain"}},
      {"GET",
       "/readyz",
       role::none,
       {},
       get_ready,
       {"checkReadiness",
        "Readiness probe: 200 if the node is a member, in contact with a "
        "majority and not stopping, otherwise 503. Plain text.",
        "", 200, "text/plain"}},
      {"GET",
       "/metrics",
       role::read,
       {},
       get_metrics,
       {"getMetrics", "This node's metrics in the Prometheus text format.", "",
        200, "text/plain"}},
  };
  return table;
}

} // namespace troupe::http
