#include <troupe/runtime/node/backend/command_service.hpp>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/backend/http_errors.hpp>

namespace troupe {

static http::api_error no_such_node(const std::string& name) {
  return {http::api_errc::unknown_node, "no node '" + name + "'"};
}

// A plan that is only shown needs no majority: it says what it waits for.
void command_service::submit(const http::caller& by,
                             proto::CommandRequest request,
                             http::callback<proto::CommandReply> done) {
  request.set_asked_by(by.name());
  if (auto lost = view_.cut_off();
      lost && (!request.has_plan() || request.plan().apply()))
    return done(*lost);
  node_.actors->post([request, done](coordinator_actor& self) {
    self.command(request, [done](const proto::CommandReply& reply) {
      reply.code() == 0 ? done(reply) : done(to_api(reply));
    });
  });
}

void command_service::try_drain(std::string name,
                                http::callback<http::plan_view> done) {
  auto node = node_.map.node(name);
  if (!node)
    return done(no_such_node(name));
  if (auto lost = view_.cut_off())
    return done(*lost);
  node_.actors->post([id = node->id, done](coordinator_actor& self) {
    auto& core = self.core();
    auto reply = core.planner().try_drain(id, core.map(), boot_now());
    if (reply.code() != 0)
      return done(to_api(reply));
    done(http::plan_view{reply.index(), http::moves_of(reply)});
  });
}

void command_service::try_region(proto::ConfigureRegion change,
                                 http::callback<http::region_reply> done) {
  node_.actors->post([change, done](coordinator_actor& self) {
    auto& core = self.core();
    auto trial = core.planner().try_region(change, core.map(), boot_now());
    if (trial.reply.code() != 0)
      return done(to_api(trial.reply));
    done(http::region_reply{change.region(), true, trial.change,
                            trial.reply.index(), http::moves_of(trial.reply)});
  });
}

void command_service::move(const http::caller& by, proto::MoveRequest request,
                           bool empty, http::callback<http::move_view> done) {
  http::move_view out{request.region(), request.partition(), {}, request.to()};
  out.started.emplace();
  proto::CommandRequest what;
  *what.mutable_move() = request;
  auto region = node_.map.find(out.region);
  if (region && out.partition < region->partitions.size()) {
    out.from = node_.map.name_of(region->partitions[out.partition].owner);
    out.started->epoch = region->partitions[out.partition].epoch;
    if (empty) {
      auto to = node_.map.node(out.to);
      if (!to)
        return done(no_such_node(out.to));
      auto& row = *what.mutable_map()->mutable_assign()->add_rows();
      row.set_region(region->id.value);
      row.set_partition(out.partition);
      row.set_node(to->id.value);
      row.set_state_lost(true);
    }
  }
  submit(by, what, http::converting(done, [out](auto&) { return out; }));
}

void command_service::command_node(const http::caller& by, std::string name,
                                   http::node_command command,
                                   node_callback done) {
  switch (command) {
  case http::node_command::drain:
    return intend(by, name, proto::INTENT_DRAIN, done);
  case http::node_command::undrain:
    return intend(by, name, proto::INTENT_UNSPECIFIED, done);
  case http::node_command::restart:
    return intend(by, name, proto::INTENT_RESTART, done);
  case http::node_command::forget:
    return forget(by, name, done);
  case http::node_command::remove:
    return remove(by, name, done);
  }
}

void command_service::forget(const http::caller& by, std::string node,
                             node_callback done) {
  proto::CommandRequest what;
  what.mutable_forget()->set_node(node);
  http::node_command_accepted out{node, http::node_state::left};
  auto nodes = node_.map.nodes();
  if (auto known = node_.map.node(node))
    for (auto& region : node_.map.regions())
      for (auto& a : region.partitions) {
        out.begin_empty += a.awaits_restart() && a.owner == known->id
                           && !region.settings.durable();
        out.last_copies +=
            replica_placement::is_last_replica(nodes, known->id, a);
      }
  auto answer = [this, out](auto&) {
    if (out.begin_empty > 0)
      logger().warn("{}: {} is forgotten: {} partitions whose state was saved "
                    "on its disk start empty",
                    node_.self.name, for_people(out.node), out.begin_empty);
    if (out.last_copies > 0)
      logger().warn("{}: {} is forgotten: keep its disk, which has the last "
                    "replicas of {} partitions",
                    node_.self.name, for_people(out.node), out.last_copies);
    return out;
  };
  submit(by, std::move(what), http::converting(done, answer));
}

void command_service::remove(const http::caller& by, std::string node,
                             node_callback done) {
  proto::CommandRequest what;
  what.mutable_map()->mutable_remove_node()->set_node(node);
  auto answer = [this, node](auto&) {
    auto record = node_.map.node(node).value_or(node_record{});
    record.name = node;
    record.intent = intent::drain;
    return accepted_for(record);
  };
  submit(by, std::move(what), http::converting(done, answer));
}

http::node_command_accepted
command_service::accepted_for(const node_record& node) const {
  http::node_command_accepted out{node.name,
                                  view_.state_of(node, node_.map.state()), 0};
  auto all = node_.map.owned();
  for (auto& [region, n] : all[node.id])
    out.partitions += n;
  return out;
}

void command_service::intend(const http::caller& by, std::string name,
                             proto::Intent wish, node_callback done) {
  auto node = node_.map.node(name);
  if (!node)
    return done(no_such_node(name));
  if (wish == proto::INTENT_RESTART
      && node_.actors->damaged_nodes().contains(node->id))
    return done(http::api_error{
        http::api_errc::refused,
        "'" + name + "' is repairing a corrupt log, and cannot restart",
        "retry when troupectl health no longer reports this"});
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_set_intent();
  cmd.set_node(node->id.value);
  cmd.set_intent(wish);
  // The leader logs this cause as it is.
  cmd.set_cause(by.name().empty()
                    ? stored_text(cause_kind::requested)
                    : "asked for by " + for_people(by.name(), 200));
  // Until this node is up, the map knows only its process before.
  auto own = node_.self.copy();
  cmd.set_incarnation(
      (own.node == node->id ? own.self : node->incarnation).value);
  // This node may hear of the new intent later than the leader that says yes.
  node->intent = wish == proto::INTENT_DRAIN     ? intent::drain
                 : wish == proto::INTENT_RESTART ? intent::restart
                                                 : intent::none;
  auto answer = [this, node = std::move(*node)](auto&) {
    return accepted_for(node);
  };
  submit(by, std::move(what), http::converting(done, answer));
}

} // namespace troupe
