#include <troupe/runtime/http/answering.hpp>
#include <troupe/runtime/http/json_body.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

milliseconds post_plan(api_call& call, respond done) {
  auto scope = parse_scope(call);
  if (!scope) {
    done(to_answer(scope.error()));
    return {};
  }
  auto answer = answering<plan_view>(std::move(done), 200);
  if (auto node = call.query.find("drain"); node == call.query.end())
    call.backend.plan(*scope, answer);
  else
    call.backend.plan_drain(node->second, [answer, only = *scope](
                                              result<plan_view> plan) {
      if (plan && !only.empty())
        std::erase_if(plan->moves, [&](auto& x) { return x.region != only; });
      answer(std::move(plan));
    });
  return call.limits.command_timeout;
}

milliseconds post_rebalance(api_call& call, respond done) {
  auto scope = parse_scope(call);
  if (!scope) {
    done(to_answer(scope.error()));
    return {};
  }
  call.backend.rebalance(call.who, *scope,
                         answering<plan_view>(std::move(done), 202));
  return call.limits.command_timeout;
}

milliseconds get_load(api_call& call, respond done) {
  constexpr std::uint64_t limit_max = 10'000;
  auto scope = parse_scope(call);
  auto limit =
      parse_number("limit", call.query.emplace("limit", "100").first->second);
  if (!scope || !limit) {
    done(to_answer(scope ? limit.error() : scope.error()));
    return {};
  }
  call.backend.load(
      *scope, static_cast<std::uint32_t>(std::min(*limit, limit_max)),
      [who = call.who, answer = answering<load_view>(std::move(done), 200)](
          result<load_view> load) {
        if (load)
          std::erase_if(load->keys, [&](const load_row& row) {
            return who.refusal(role::data, row.region).has_value();
          });
        answer(std::move(load));
      });
  return call.limits.command_timeout;
}

result<move_request> parse_move(const api_call& call) {
  auto members = split_json_object(call.body);
  if (!members)
    return members.error();
  for (auto& [name, raw] : *members)
    if (name != "region" && name != "partition" && name != "to"
        && name != "empty" && name != "accept_loss")
      return api_error{
          api_errc::malformed, "the body has an unknown member \"" + name + '"',
          "it takes region, partition, to, and empty or accept_loss"};
  move_request out;
  for (auto [name, flag] : {std::pair{"empty", &out.empty},
                            std::pair{"accept_loss", &out.accept_loss}}) {
    auto said = members->find(name);
    if (said == members->end())
      continue;
    if (said->second != "true" && said->second != "false")
      return api_error{api_errc::malformed,
                       '"' + std::string{name} + "\" is "
                           + std::string{said->second},
                       "write true or false"};
    *flag = said->second == "true";
  }
  if (out.empty && out.accept_loss)
    return api_error{api_errc::malformed,
                     R"(the body says both "empty" and "accept_loss")",
                     "choose one: without any state, or with an older one"};
  auto region = json_string(*members, "region");
  if (!region)
    return region.error();
  auto to = json_string(*members, "to");
  if (!to)
    return to.error();
  // The same rules as for the partition of a message.
  api_call as_query{call.backend, call.limits, call.request, call.who, {},
                    {},           {}};
  if (auto i = members->find("partition"); i != members->end())
    as_query.query.emplace("partition", i->second);
  auto partition = parse_target(as_query, *region);
  if (!partition) {
    if (partition.error().code == api_errc::missing_target)
      return api_error{api_errc::missing_target,
                       "the body has no \"partition\"",
                       R"(add "partition": P)"};
    return partition.error();
  }
  out.region = std::move(*region);
  out.partition = std::get<partition_id>(*partition);
  out.to = std::move(*to);
  return out;
}

milliseconds post_move(api_call& call, respond done) {
  auto request = parse_move(call);
  if (!request) {
    done(to_answer(request.error()));
    return {};
  }
  bool loses = request->empty || request->accept_loss;
  if (auto no = loses ? refusal_of(call, role::admin) : std::nullopt) {
    done(to_answer(*no));
    return {};
  }
  call.backend.move(call.who, std::move(*request),
                    answering<move_accepted>(std::move(done), 202));
  return call.limits.command_timeout;
}

template <void (api_backend::*Command)(const caller&, std::string,
                                       callback<node_command_accepted>)>
milliseconds post_node(api_call& call, respond done) {
  (call.backend
   .*Command)(call.who, call.args[0],
              answering<node_command_accepted>(std::move(done), 202));
  return call.limits.command_timeout;
}

template <bool Resume>
milliseconds post_suspend(api_call& call, respond done) {
  call.query["partition"] = call.args[1];
  auto partition = parse_target(call, call.args[0]);
  if (!partition) {
    done(to_answer(partition.error()));
    return {};
  }
  call.backend.suspend(
      call.who, {call.args[0], std::get<partition_id>(*partition), Resume},
      answering<region_changed>(std::move(done), 202));
  return call.limits.command_timeout;
}

milliseconds post_reload(api_call& call, respond done) {
  call.backend.reload(call.args[0],
                      answering<options_reloaded>(std::move(done), 200));
  return call.limits.command_timeout;
}

milliseconds post_upgrade(api_call& call, respond done) {
  call.backend.finish_upgrade(
      call.who, answering<upgrade_finished>(std::move(done), 200));
  return call.limits.command_timeout;
}

} // namespace

std::span<const route> admin_routes() {
  static const route table[] = {
      {"GET",
       "/v1/load",
       role::read,
       {"region", "limit"},
       get_load,
       {"getLoad",
        "The measured load of all nodes, and of the busiest partitions and "
        "keys. Keys need the role `data`.",
        "", 200, "Load"}},
      {"POST",
       "/v1/plan",
       role::read,
       {"region", "drain"},
       post_plan,
       {"plan",
        "Returns the moves that a rebalance would make, and any reason for "
        "delay. With `drain`, the moves that a drain of that node would make.",
        "", 200, "Plan"}},
      {"POST",
       "/v1/rebalance",
       role::operate,
       {"region"},
       post_rebalance,
       {"rebalance",
        "Starts rebalancing one region, or all regions by default.", "", 202,
        "Plan"}},
      {"POST",
       "/v1/moves",
       role::operate,
       {},
       post_move,
       {"movePartition", "Moves one partition to a given node.", "MoveRequest",
        202, "Move"}},
      {"POST",
       "/v1/regions/{region}/partitions/{partition}/suspend",
       role::operate,
       {},
       post_suspend<false>,
       {"suspendPartition",
        "Saves and stops a partition. Its messages are refused until it is "
        "resumed.",
        "", 202, "RegionChanged"}},
      {"POST",
       "/v1/regions/{region}/partitions/{partition}/resume",
       role::operate,
       {},
       post_suspend<true>,
       {"resumePartition",
        "Restarts a suspended partition, and unblocks its messages.", "", 202,
        "RegionChanged"}},
      {"POST",
       "/v1/nodes/{name}/drain",
       role::operate,
       {},
       post_node<&api_backend::drain>,
       {"drainNode", "Moves all partitions and replicas off a node.", "", 202,
        "NodeCommand"}},
      {"POST",
       "/v1/nodes/{name}/undrain",
       role::operate,
       {},
       post_node<&api_backend::undrain>,
       {"undrainNode",
        "Cancels a drain, so that the node takes partitions again.", "", 202,
        "NodeCommand"}},
      {"POST",
       "/v1/nodes/{name}/restart",
       role::operate,
       {},
       post_node<&api_backend::restart>,
       {"restartNode",
        "Stops a node for a restart. A supervisor must start it again.", "",
        202, "NodeCommand"}},
      {"POST",
       "/v1/nodes/{name}/forget",
       role::admin,
       {},
       post_node<&api_backend::forget>,
       {"forgetNode", "Removes a node that is not running from the cluster.",
        "", 202, "NodeCommand"}},
      {"POST",
       "/v1/nodes/{name}/remove",
       role::admin,
       {},
       post_node<&api_backend::remove>,
       {"removeNode",
        "Drains a node, stops it and removes it from the cluster for good.", "",
        202, "NodeCommand"}},
      {"POST",
       "/v1/nodes/{name}/reload",
       role::admin,
       {},
       post_reload,
       {"reloadNode",
        "Reloads the settings. The request must be sent to the named node.", "",
        200, "Reloaded"}},
      {"POST",
       "/v1/upgrade",
       role::admin,
       {},
       post_upgrade,
       {"finishUpgrade",
        "Finishes an upgrade by raising the cluster feature version.", "", 200,
        "UpgradeFinished"}},
  };
  return table;
}

} // namespace troupe::http
