#include <troupe/runtime/health/node_checks.hpp>
#include <troupe/runtime/http/api/feed_readers.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/route.hpp>

#include <algorithm>
#include <memory>
#include <mutex>

namespace troupe::http {

namespace {

result<node_status> get_status(api_call& call) {
  auto status = call.view().status();
  auto age = call.view().health().view();
  status.quorum = age.quorum;
  status.age_ms = age.age_ms;
  status.has_map = age.has_map;
  return status;
}

result<node_list> get_nodes(api_call& call) {
  auto all = parse_flag("all", call.param("all", "false"));
  if (!all)
    return all.error();
  node_list out{call.view().nodes(), call.view().health().view()};
  std::erase_if(out.nodes, [&](auto& row) {
    return !*all && row.state == node_state::left;
  });
  for (auto& row : out.nodes)
    for (auto& one : row.failed_starts)
      redact(call.who, one.region, one.failure);
  return out;
}

// This node's own readers are in its table of conditions.
std::vector<problem> remote_problems(const std::vector<feed_row>& feeds,
                                     const std::string& self) {
  std::vector<problem> found;
  for (auto& [of, status] : feeds) {
    if (!status || status->node == self)
      continue;
    auto& now = status->now;
    health::feed_state state{of.region, of.stream, now.trouble(), now.paused(),
                             now.last()};
    for (auto& one : now.failing())
      if (one.held())
        state.blocking.push_back(
            {one.partition(), one.number(), one.tries(), one.why()});
    health::check_feed(state, found);
  }
  return found;
}

/// Answers once the feeds and the other nodes have added their problems.
struct health_collector {
  caller who;
  health_report report;
  callback<health_report> done;
  int awaited = 2;
  std::mutex mutex = {};

  void add(std::vector<problem> share) {
    std::unique_lock guard{mutex};
    std::ranges::move(share, std::back_inserter(report.problems));
    if (--awaited > 0)
      return;
    guard.unlock();
    health::sort_by_severity(report.problems);
    for (auto& one : report.problems)
      redact(who, one);
    report.healthy = std::ranges::all_of(report.problems, &problem::remark);
    done(std::move(report));
  }
};

pending get_health(api_call& call, callback<health_report> done) {
  constexpr std::chrono::milliseconds timeout{700};
  auto age = call.view().health().view();
  std::shared_ptr<health_collector> all{new health_collector{
      call.who, {false, call.backend.problems(), age}, std::move(done)}};
  auto add_feeds = [all, self = call.view().status().node.name](auto feeds) {
    all->add(remote_problems(feeds, self));
  };
  if (!age.quorum || !ask_readers(call.backend, timeout, add_feeds))
    all->add({});
  call.backend.ask_others(timeout,
                          [all](auto theirs) { all->add(std::move(theirs)); });
  return timeout;
}

result<setting_list> get_settings(api_call& call) {
  return setting_list{call.backend.settings()};
}

api_answer probe_answer(bool is_good, const std::string& reason) {
  if (is_good)
    return {200, "ok\n", "text/plain; charset=utf-8"};
  auto why = reason.empty() ? "no reason given" : reason;
  return {503, why + '\n', "text/plain; charset=utf-8", {{"Retry-After", "1"}}};
}

result<api_answer> get_live(api_call& call) {
  auto x = call.view().health();
  return probe_answer(x.live, x.reason);
}

result<api_answer> get_ready(api_call& call) {
  auto x = call.view().health();
  if (x.is_stopping)
    return probe_answer(false, "the node is stopping");
  bool is_stranger = call.who.refusal(role::read).has_value();
  if (!x.live || !(x.ready || x.awaits_election))
    return probe_answer(false, is_stranger ? x.reason : x.full_reason());
  return probe_answer(
      x.awaited_at_start.empty(),
      "the node is starting"
          + (is_stranger ? "" : ", and waits for " + x.awaited_at_start));
}

result<api_answer> get_metrics(api_call& call) {
  return api_answer{200, call.backend.metrics_text(),
                    "text/plain; version=0.0.4; charset=utf-8"};
}

} // namespace

std::vector<route> status_routes() {
  return {
      route("GET /v1/status", role::read, "getStatus", get_status,
            "The status of this node and its view of the cluster."),
      route("GET /v1/nodes?all", role::read, "listNodes", get_nodes,
            "The nodes and their partition counts. `all=1` includes nodes that "
            "left."),
      route("GET /v1/health", role::read, "getHealth", get_health,
            "Problems of the cluster and all its nodes, each with a suggested "
            "action."),
      route("GET /v1/settings", role::read, "listSettings", get_settings,
            "This node's settings with their defaults, units and sources."),
      route("GET /healthz", role::none, "checkLiveness", get_live,
            "Liveness probe: 200 if the node is alive, otherwise 503. Plain "
            "text.")
          .returns({"text/plain"}),
      route("GET /readyz", role::none, "checkReadiness", get_ready,
            "Readiness probe: 200 if the node has its links and replicas after "
            "a start, is in contact with a majority and is not stopping, "
            "otherwise 503. Plain text.")
          .returns({"text/plain"}),
      route("GET /metrics", role::read, "getMetrics", get_metrics,
            "This node's metrics in the Prometheus text format.")
          .returns({"text/plain"}),
  };
}

} // namespace troupe::http
