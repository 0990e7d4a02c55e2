// The console's files, and the views that keep its requests small.
#include <algorithm>

#include <troupe/cluster/load/activity_history.hpp>
#include <troupe/runtime/http/api/console_files.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/management/load.hpp>

namespace troupe::http {

namespace {

const char* media_type_of(std::string_view name) {
  return name.ends_with(".html")  ? "text/html; charset=utf-8"
         : name.ends_with(".css") ? "text/css; charset=utf-8"
         : name.ends_with(".js")  ? "text/javascript; charset=utf-8"
                                  : "image/svg+xml";
}

result<api_answer> get_console_file(api_call& call) {
  std::string name = call.args.empty() ? "index.html" : call.args[0];
  auto files = console_files();
  auto found = std::ranges::find(files, name, &console_file::name);
  if (found == files.end())
    return api_error{api_errc::unknown_path, "the console has no such file"};
  return api_answer{
      200,
      std::string{found->content},
      media_type_of(name),
      {{"Content-Security-Policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; "
        "img-src 'self'; connect-src 'self'; frame-ancestors 'none'; "
        "base-uri 'none'; form-action 'none'"}}};
}

result<caller_view> get_caller(api_call& call) {
  caller_view out{call.who.name()};
  for (auto one : caller_roles)
    if (!is_per_region(one) && call.who.may(one, {}))
      out.roles.emplace_back(to_string(one));
  for (auto& region : call.view().region_names()) {
    if (call.who.may(role::send, region))
      out.send.push_back(region);
    if (call.who.may(role::data, region))
      out.data.push_back(region);
  }
  return out;
}

double three_decimals(double x) {
  return std::round(x * 1000) / 1000;
}

std::optional<double> quantile_ms(const latency_buckets& of, double fraction) {
  auto seconds = of.quantile(fraction);
  return seconds ? three_decimals(*seconds * 1000) : seconds;
}

call_rates rates_of(const proto::Activity& activity) {
  auto requests = requests_of(activity);
  return {three_decimals(activity.calls_per_second()),
          three_decimals(activity.errors_per_second()),
          quantile_ms(requests, 0.5), quantile_ms(requests, 0.99)};
}

// Sums the nodes' steps by their age, so that clocks need not agree.
activity_view sum_of(const activity_by_node& nodes, std::uint64_t newest_step,
                     std::string_view only_node) {
  activity_view out{activity_history::step.count()};
  std::map<std::uint64_t, proto::Activity> by_step;
  by_name<proto::Activity> by_region, by_type;
  for (auto& [name, node] : nodes) {
    if (!only_node.empty() && name != only_node)
      continue;
    for (auto& one : node.types())
      add_activity(by_type[one.type()], one);
    for (int age = 0; age < node.steps_size(); ++age)
      add_activity(by_step[newest_step - age], node.steps(age));
    double calls = 0;
    for (auto& one : node.regions()) {
      add_activity(by_region[one.region()], one);
      calls += one.calls_per_second();
    }
    out.nodes.push_back({name, three_decimals(node.cpu()),
                         three_decimals(calls), node.memory_bytes(),
                         node.memory_limit_bytes(), node.disk_free_bytes(),
                         node.disk_bytes()});
  }
  for (auto& [step, sum] : by_step)
    out.points.push_back({step * out.step_ms, rates_of(sum)});
  for (auto& [region, sum] : by_region)
    out.regions.push_back({region, sum.outbox_messages(), sum.parked_messages(),
                           sum.late_timers(), rates_of(sum), sum.entities(),
                           sum.is_counting()});
  for (auto& [type, sum] : by_type)
    out.types.push_back(
        {type, rates_of(sum), quantile_ms(handlers_of(sum), 0.99)});
  return out;
}

pending get_activity(api_call& call, callback<activity_view> done) {
  constexpr std::chrono::milliseconds timeout{700};
  constexpr std::uint64_t step = activity_history::step.count();
  auto scope = parse_scope(call);
  auto since = parse_number("since", call.param("since", "0"));
  if (!scope || !since)
    return scope ? since.error() : scope.error();
  auto newest = call.backend.time_ms() / step;
  proto::ActivityQuery query;
  query.set_region(*scope);
  query.set_steps(static_cast<std::uint32_t>(std::min<std::uint64_t>(
      newest - std::min(newest, *since / step), activity_history::steps_max)));
  call.backend.activity(
      query, timeout,
      [done, newest, node = call.query["node"]](const auto& nodes) {
        done(sum_of(nodes, newest, node));
      });
  return timeout;
}

char stage_letter(const partition_row& row) {
  return !row.suspended.empty() ? 'x'
         : row.quarantined      ? 'q'
         : row.parked           ? 'w'
                                : to_string(row.stage).front();
}

result<region_map> get_region_map(api_call& call) {
  auto view = call.view().region(call.args[0]);
  if (!view)
    return region_not_found(call.args[0]);
  std::map<std::string, int> indexes{{"", -1}};
  region_map out{view->region};
  for (auto& row : view->partitions) {
    auto [found, is_new] = indexes.try_emplace(row.owner, out.nodes.size());
    if (is_new)
      out.nodes.push_back(row.owner);
    out.owners.push_back(found->second);
    out.stages += stage_letter(row);
  }
  return out;
}

result<partition_row> get_partition(api_call& call) {
  auto& region = call.args[0];
  auto count = call.view().partition_count(region);
  if (!count)
    return region_not_found(region);
  auto number = parse_number("partition", call.args[1]);
  if (!number)
    return number.error();
  if (auto row = call.view().partition(region, *number)) {
    redact(call.who, region, row->failure);
    return *row;
  }
  return api_error{api_errc::partition_out_of_range,
                   "the region has " + std::to_string(*count)
                       + " partitions, counted from 0"};
}

} // namespace

std::vector<route> console_routes() {
  return {
      route("GET /", role::none, "getConsole", get_console_file,
            "The web console. The page itself holds no data.")
          .returns({"text/html"}),
      route("GET /console/{file}", role::none, "getConsoleFile",
            get_console_file, "A script, style sheet or icon of the console.")
          .returns({"*/*"}),
      route("GET /v1/caller", role::any, "getCaller", get_caller,
            "The caller's name and roles, and the regions for which it has "
            "`send` and `data`."),
      route(
          "GET /v1/activity?since&region&node", role::read, "getActivity",
          get_activity,
          "The cluster's rates and latency in the last ten minutes, and the "
          "nodes' CPU, memory and disk. With `region`, also by message type."),
      route(
          "GET /v1/regions/{region}/map", role::read, "getRegionMap",
          get_region_map,
          "The owner and stage of each partition, in about three bytes each."),
      route("GET /v1/regions/{region}/partitions/{partition}", role::read,
            "getPartition", get_partition,
            "The owner, stage and replicas of one partition."),
  };
}

} // namespace troupe::http
