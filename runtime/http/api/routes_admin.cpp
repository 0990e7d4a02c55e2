#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/json/message_reader.hpp>
#include <troupe/runtime/management/load.hpp>

namespace troupe::http {

namespace {

template <bool Applies>
pending post_plan(api_call& call, callback<plan_view> done) {
  auto scope = parse_scope(call);
  if (!scope)
    return scope.error();
  if (call.query.contains("drain")) {
    auto narrow = [only = *scope](plan_view view) {
      std::erase_if(view.plan.moves,
                    [&](auto& x) { return !only.empty() && x.region != only; });
      return view;
    };
    call.backend.commands().try_drain(call.query["drain"],
                                      converting(std::move(done), narrow));
    return call.limits.command_timeout;
  }
  proto::CommandRequest request;
  request.mutable_plan()->set_region(*scope);
  request.mutable_plan()->set_apply(Applies);
  return submit(call, request, done, [&view = call.view()](auto& reply) {
    return plan_view{view.map_version(), moves_of(reply)};
  });
}

load_row load_row_of(const auto& from) {
  load_row row{from.node_name(), std::round(from.calls() * 10.0) / 10,
               std::round(from.busy() * 1e4) / 1e4, from.region_name()};
  row.key = from.key();
  if (!row.region.empty())
    row.partition = from.partition();
  if (row.key.empty())
    row.stored_bytes = from.bytes();
  return row;
}

result<load_view> load_of(const proto::CommandReply& reply, const caller& who) {
  if (!reply.has_load())
    return api_error{
        api_errc::no_quorum,
        "only the leader knows the load, and this node cannot reach it",
        "check troupectl health"};
  load_view out;
  for (auto& one : reply.load().nodes())
    out.nodes.push_back(load_row_of(one));
  for (auto& one : reply.load().partitions())
    out.partitions.push_back(load_row_of(one));
  for (auto& one : reply.load().keys())
    if (!who.refusal(role::data, one.region_name()))
      out.keys.push_back(load_row_of(one));
  for (auto& one : reply.load().troubles())
    out.troubles.push_back(
        {one.node_name(), one.region_name(), one.partition(), one.trouble(),
         one.messages(), one.waited_ms(),
         who.refusal(role::data, one.region_name()) ? "" : one.key()});
  return out;
}

pending get_load(api_call& call, callback<load_view> done) {
  constexpr std::uint64_t limit_max = 10'000;
  auto scope = parse_scope(call);
  auto limit = parse_number("limit", call.param("limit", "100"));
  if (!scope || !limit)
    return scope ? limit.error() : scope.error();
  proto::CommandRequest request;
  request.mutable_load()->set_region(*scope);
  request.mutable_load()->set_limit(std::min(*limit, limit_max));
  return submit(call, request, done,
                [who = call.who](auto& reply) { return load_of(reply, who); });
}

pending post_move(api_call& call, callback<move_view> done) {
  auto body = read_body<move_request>(
      call.body,
      {.usage = "it takes region, partition, to, and empty or accept_loss",
       .quotes_values = true});
  if (!body)
    return body.error();
  if (body->empty && body->accept_loss)
    return api_error{api_errc::malformed,
                     R"(the body says both "empty" and "accept_loss")",
                     "choose one: without any state, or with an older one"};
  if (body->partition.text.empty())
    return api_error{api_errc::missing_target, "the body has no \"partition\"",
                     R"(add "partition": P)"};
  call.query["partition"] = body->partition.text;
  auto partition = parse_target(call, body->region);
  if (!partition)
    return partition.error();
  if (body->empty || body->accept_loss)
    if (auto refusal = refusal_of(call, role::admin))
      return *refusal;
  proto::MoveRequest request;
  request.set_region(body->region);
  request.set_partition(std::get<partition_id>(*partition));
  request.set_to(body->to);
  request.set_accept_loss(body->accept_loss);
  call.backend.commands().move(call.who, request, body->empty, std::move(done));
  return call.limits.command_timeout;
}

template <node_command Command>
pending post_node(api_call& call, callback<node_command_accepted> done) {
  call.backend.commands().command_node(call.who, call.args[0], Command, done);
  return call.limits.command_timeout;
}

template <bool Resume>
pending post_suspend(api_call& call, callback<region_reply> done) {
  call.query["partition"] = call.args[1];
  auto partition = parse_target(call, call.args[0]);
  if (!partition)
    return partition.error();
  proto::MapCommand command;
  command.mutable_suspend()->set_region(call.args[0]);
  command.mutable_suspend()->set_partition(std::get<partition_id>(*partition));
  command.mutable_suspend()->set_resume(Resume);
  return submit_for_region(call, command, std::move(done));
}

pending post_abort_split(api_call& call, callback<region_reply> done) {
  proto::MapCommand command;
  command.mutable_split()->set_step(proto::Split::ABORT);
  command.mutable_split()->set_region_name(call.args[0]);
  return submit_for_region(call, command, std::move(done));
}

result<options_reloaded> post_reload(api_call& call) {
  return call.backend.reload(call.args[0]);
}

pending post_upgrade(api_call& call, callback<upgrade_finished> done) {
  proto::CommandRequest request;
  request.mutable_map()->mutable_raise_level();
  return submit(call, request, done,
                [](auto& reply) { return upgrade_finished{reply.index()}; });
}

} // namespace

std::vector<route> admin_routes() {
  return {
      route("GET /v1/load?region&limit", role::read, "getLoad", get_load,
            "The measured load of all nodes, and of the busiest partitions and "
            "keys. Keys need the role `data`."),
      route("POST /v1/plan?region&drain", role::read, "plan", post_plan<false>,
            "Returns the moves that a rebalance would make, and any reason for "
            "delay. With `drain`, the moves that a drain of that node would "
            "make."),
      route("POST /v1/rebalance?region", role::operate, "rebalance",
            post_plan<true>,
            "Starts rebalancing one region, or all regions by default.", 202),
      route("POST /v1/moves", role::operate, "movePartition", post_move,
            "Moves one partition to a given node.", 202)
          .takes(body_type::of<move_request>()),
      route("POST /v1/regions/{region}/partitions/{partition}/suspend",
            role::operate, "suspendPartition", post_suspend<false>,
            "Saves and stops a partition. Its messages are refused until it is "
            "resumed.",
            202),
      route("POST /v1/regions/{region}/partitions/{partition}/resume",
            role::operate, "resumePartition", post_suspend<true>,
            "Restarts a suspended partition, and unblocks its messages.", 202),
      route("POST /v1/regions/{region}/abort-split", role::operate,
            "abortSplit", post_abort_split,
            "Discards the copy of the current split, which starts again on "
            "another node.",
            202),
      route("POST /v1/nodes/{name}/drain", role::operate, "drainNode",
            post_node<node_command::drain>,
            "Moves all partitions and replicas off a node.", 202),
      route("POST /v1/nodes/{name}/undrain", role::operate, "undrainNode",
            post_node<node_command::undrain>,
            "Cancels a drain, so that the node takes partitions again.", 202),
      route("POST /v1/nodes/{name}/restart", role::operate, "restartNode",
            post_node<node_command::restart>,
            "Stops a node for a restart. A supervisor must start it again.",
            202),
      route("POST /v1/nodes/{name}/forget", role::admin, "forgetNode",
            post_node<node_command::forget>,
            "Removes a node that is not running from the cluster.", 202),
      route("POST /v1/nodes/{name}/remove", role::admin, "removeNode",
            post_node<node_command::remove>,
            "Drains a node, stops it and removes it from the cluster for good.",
            202),
      route(
          "POST /v1/nodes/{name}/reload", role::admin, "reloadNode",
          post_reload,
          "Reloads the settings. The request must be sent to the named node."),
      route("POST /v1/upgrade", role::admin, "finishUpgrade", post_upgrade,
            "Finishes an upgrade by raising the cluster feature version."),
  };
}

} // namespace troupe::http
