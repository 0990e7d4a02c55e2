// The console's files, and the views that keep its requests small.
#include <algorithm>

#include <troupe/cluster/load/activity_history.hpp>
#include <troupe/runtime/http/activity_json.hpp>
#include <troupe/runtime/http/console_files.hpp>
#include <troupe/runtime/http/redaction.hpp>
#include <troupe/runtime/http/route.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

template <api_answer (*Answer)(const api_call&)>
milliseconds at_once(api_call& call, respond done) {
  done(Answer(call));
  return {};
}

const char* media_type_of(std::string_view name) {
  return name.ends_with(".html")  ? "text/html; charset=utf-8"
         : name.ends_with(".css") ? "text/css; charset=utf-8"
         : name.ends_with(".js")  ? "text/javascript; charset=utf-8"
                                  : "image/svg+xml";
}

api_answer get_console_file(const api_call& call) {
  std::string name = call.args.empty() ? "index.html" : call.args[0];
  auto files = console_files();
  auto found = std::ranges::find(files, name, &console_file::name);
  if (found == files.end())
    return to_answer({api_errc::unknown_path, "the console has no such file"});
  return {200,
          std::string{found->content},
          media_type_of(name),
          {{"Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; "
            "img-src 'self'; connect-src 'self'; frame-ancestors 'none'; "
            "base-uri 'none'; form-action 'none'"}}};
}

api_answer get_caller(const api_call& call) {
  json out{{"name", call.who.name()}, {"roles", json::array()}};
  auto regions = call.backend.region_names();
  for (auto one : caller_roles) {
    std::string name{to_string(one)};
    if (is_per_region(one)) {
      out[name] = json::array();
      for (auto& region : regions)
        if (call.who.may(one, region))
          out[name].push_back(region);
    } else if (call.who.may(one, {})) {
      out["roles"].push_back(name);
    }
  }
  return {200, to_line(out)};
}

milliseconds get_activity(api_call& call, respond done) {
  constexpr milliseconds patience{700};
  constexpr std::uint64_t step = activity_history::step.count();
  auto scope = parse_scope(call);
  auto since =
      parse_number("since", call.query.emplace("since", "0").first->second);
  if (!scope || !since) {
    done(to_answer(scope ? since.error() : scope.error()));
    return {};
  }
  auto newest = call.backend.time_ms() / step;
  proto::ActivityQuery query;
  query.set_region(*scope);
  query.set_steps(static_cast<std::uint32_t>(std::min<std::uint64_t>(
      newest - std::min(newest, *since / step), activity_history::steps_max)));
  call.backend.activity(
      query, patience, [done, newest](const activity_by_node& nodes) {
        done(api_answer{200, to_line(activity_json(nodes, newest * step))});
      });
  return patience;
}

char stage_letter(const partition_row& row) {
  return !row.suspension.empty() ? 'x'
         : row.quarantined       ? 'q'
         : row.parked            ? 'w'
                                 : to_string(row.stage).front();
}

api_answer get_region_map(const api_call& call) {
  auto view = call.backend.region(call.args[0]);
  if (!view)
    return to_answer(region_not_found(call.args[0]));
  std::map<std::string, int> indexes{{"", -1}};
  std::vector<std::string> nodes;
  std::vector<int> owners;
  std::string stages;
  for (auto& row : view->partitions) {
    auto [found, is_new] = indexes.try_emplace(row.owner, nodes.size());
    if (is_new)
      nodes.push_back(row.owner);
    owners.push_back(found->second);
    stages += stage_letter(row);
  }
  return {200, to_line({{"region", view->region},
                        {"nodes", nodes},
                        {"owners", owners},
                        {"stages", stages}})};
}

api_answer get_partition(const api_call& call) {
  auto& region = call.args[0];
  auto count = call.backend.partition_count(region);
  if (!count)
    return to_answer(region_not_found(region));
  auto number = parse_number("partition", call.args[1]);
  if (!number)
    return to_answer(number.error());
  if (auto row = call.backend.partition(region, *number)) {
    redact(call.who, region, row->failure);
    return {200, to_line(to_json(*row))};
  }
  return to_answer({api_errc::partition_out_of_range,
                    "the region has " + std::to_string(*count)
                        + " partitions, counted from 0"});
}

} // namespace

std::span<const route> console_routes() {
  static const route table[] = {
      {"GET",
       "/",
       role::none,
       {},
       at_once<get_console_file>,
       {"getConsole", "The web console. The page itself holds no data.", "",
        200, "text/html"}},
      {"GET",
       "/console/{file}",
       role::none,
       {},
       at_once<get_console_file>,
       {"getConsoleFile", "A script, style sheet or icon of the console.", "",
        200, "*/*"}},
      {"GET",
       "/v1/caller",
       role::any,
       {},
       at_once<get_caller>,
       {"getCaller",
        "The caller's name and roles, and the regions for which it has `send` "
        "and `data`.",
        "", 200, "Caller"}},
      {"GET",
       "/v1/activity",
       role::read,
       {"since", "region"},
       get_activity,
       {"getActivity",
        "The cluster's rates and latency in the last ten minutes, and the "
        "nodes' CPU, memory and disk.",
        "", 200, "Activity"}},
      {"GET",
       "/v1/regions/{region}/map",
       role::read,
       {},
       at_once<get_region_map>,
       {"getRegionMap",
        "The owner and stage of each partition, in about three bytes each.", "",
        200, "RegionMap"}},
      {"GET",
       "/v1/regions/{region}/partitions/{partition}",
       role::read,
       {},
       at_once<get_partition>,
       {"getPartition", "The owner, stage and replicas of one partition.", "",
        200, "Partition"}},
  };
  return table;
}

} // namespace troupe::http
