#include <troupe/runtime/http/activity_json.hpp>

#include <cmath>

#include <troupe/cluster/load/activity_history.hpp>

namespace troupe::http {

namespace {

double with_three_decimals(double x) {
  return std::round(x * 1000) / 1000;
}

json with_rates(json out, const proto::Activity& activity) {
  out["calls_per_second"] = with_three_decimals(activity.calls_per_second());
  out["errors_per_second"] = with_three_decimals(activity.errors_per_second());
  for (auto [name, fraction] : {std::pair{"p50_ms", 0.5}, {"p99_ms", 0.99}}) {
    auto seconds = quantile(request_counts(activity), fraction);
    out[name] = seconds ? json(with_three_decimals(*seconds * 1000)) : json();
  }
  return out;
}

json activity_points(const activity_by_node& nodes, std::uint64_t newest_ms) {
  std::map<std::uint64_t, proto::Activity> by_time;
  for (auto& [name, node] : nodes)
    for (int age = 0; age < node.steps_size(); ++age)
      add_activity(by_time[newest_ms - age * activity_history::step.count()],
                   node.steps(age));
  auto out = json::array();
  for (auto& [time, sum] : by_time)
    out.push_back(with_rates({{"time_ms", time}}, sum));
  return out;
}

json activity_of_regions(const activity_by_node& nodes) {
  std::map<std::string, proto::Activity> by_region;
  for (auto& [name, node] : nodes)
    for (auto& one : node.regions())
      add_activity(by_region[one.region()], one);
  auto out = json::array();
  for (auto& [region, sum] : by_region)
    out.push_back(with_rates({{"region", region},
                              {"outbox_messages", sum.outbox_messages()},
                              {"parked_messages", sum.parked_messages()},
                              {"late_timers", sum.late_timers()}},
                             sum));
  return out;
}

json activity_of_nodes(const activity_by_node& nodes) {
  auto out = json::array();
  for (auto& [name, node] : nodes) {
    double calls = 0;
    for (auto& one : node.regions())
      calls += one.calls_per_second();
    out.push_back({{"node", name},
                   {"cpu", with_three_decimals(node.cpu())},
                   {"calls_per_second", with_three_decimals(calls)},
                   {"memory_bytes", node.memory_bytes()},
                   {"memory_limit_bytes", node.memory_limit_bytes()},
                   {"disk_free_bytes", node.disk_free_bytes()},
                   {"disk_bytes", node.disk_bytes()}});
  }
  return out;
}

} // namespace

json activity_json(const activity_by_node& nodes, std::uint64_t newest_ms) {
  return {{"step_ms", activity_history::step.count()},
          {"points", activity_points(nodes, newest_ms)},
          {"regions", activity_of_regions(nodes)},
          {"nodes", activity_of_nodes(nodes)}};
}

} // namespace troupe::http
