// Commands that come over HTTP: they pass through the coordinator.
#include <troupe/runtime/node/http_backend.hpp>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/http_errors.hpp>

namespace troupe {

namespace {

http::result<proto::ConfigureRegion>
command_of(const http::region_change& change) {
  proto::ConfigureRegion out;
  out.set_region(change.region);
  out.set_expected_version(change.if_version);
  out.set_partitions(change.partitions);
  for (auto& [partition, weight] : change.weights)
    (*out.mutable_weights())[partition] = weight;
  out.set_strategy(change.strategy);
  to_proto(change.strategy_options, *out.mutable_strategy_options());
  out.set_force(change.force);
  if (change.roles)
    out.mutable_roles()->mutable_roles()->Assign(change.roles->begin(),
                                                 change.roles->end());
  if (change.keep_running)
    out.set_keep_running(*change.keep_running);
  for (auto x :
       {overrun_policy::wait, overrun_policy::fence, overrun_policy::exit})
    if (change.overrun == to_string(x))
      out.set_overrun(static_cast<std::uint32_t>(x));
  if (change.wants) {
    partition_wishes wishes;
    if (auto why = read_wishes(*change.wants, wishes))
      return http::api_error{http::api_errc::malformed, why.detail, why.hint};
    to_proto(wishes, *out.mutable_wants()->mutable_wants());
  }
  out.set_copies_min(change.copies_min);
  if (change.grows_to)
    out.set_grows_to(*change.grows_to);
  if (!change.spill.empty()) {
    auto spill = read_spill(change.spill);
    if (!spill)
      return http::api_error{
          http::api_errc::malformed,
          "a spill of '" + for_people(change.spill, 100) + "'",
          "use a duration of at most 365 days, such as 60s, or never"};
    out.set_spill_ms(static_cast<std::uint64_t>(spill->count()));
  }
  return out;
}

http::plan_view to_plan(const proto::CommandReply& reply,
                        std::uint64_t map_version) {
  http::plan_view out;
  out.map_version = map_version;
  out.waiting_for = reply.waiting_for();
  for (auto& m : reply.moves())
    out.moves.push_back(
        {m.region(), m.partition(), m.from(), m.to(), m.reason()});
  return out;
}

auto answering_region(std::string region,
                      http::callback<http::region_changed> done) {
  return [region = std::move(region),
          done = std::move(done)](const proto::CommandReply& r) {
    if (r.code() != 0)
      return done(troupe::to_api(r));
    done(http::region_changed{region, r.index()});
  };
}

} // namespace

// What only shows how things stand is answered anyway.
void http_backend::command(
    const http::caller& by, proto::CommandRequest what,
    std::function<void(const proto::CommandReply&)> done) {
  what.set_asked_by(by.name());
  auto lost = cut_off();
  if (!lost || (what.has_plan() && !what.plan().apply()))
    return node_.actors.post([what = std::move(what),
                              done = std::move(done)](coordinator_actor& self) {
      self.command(what, done);
    });
  proto::CommandReply no;
  no.set_code(static_cast<std::uint32_t>(errc::no_quorum));
  no.set_detail(lost->detail);
  no.set_hint(lost->hint);
  done(no);
}

void http_backend::planned(const http::caller& by, std::string region,
                           bool apply, http::callback<http::plan_view> done) {
  proto::CommandRequest what;
  what.mutable_plan()->set_region(region);
  what.mutable_plan()->set_apply(apply);
  command(by, std::move(what), [this, done](const proto::CommandReply& r) {
    if (r.code() != 0)
      return done(to_api(r));
    done(to_plan(r, node_.map.state().version.value));
  });
}

void http_backend::load(std::string region, std::uint32_t limit,
                        http::callback<http::load_view> done) {
  proto::CommandRequest what;
  what.mutable_load()->set_region(region);
  what.mutable_load()->set_limit(limit);
  command({}, std::move(what), [done](const proto::CommandReply& reply) {
    if (reply.code() != 0)
      return done(to_api(reply));
    if (!reply.has_load())
      return done(http::api_error{
          http::api_errc::no_quorum,
          "only the leader knows the load, and this node cannot reach it",
          "check troupectl health"});
    auto rows_of = [](auto& all) {
      std::vector<http::load_row> rows;
      for (auto& x : all)
        rows.push_back({x.node_name(), x.region_name(), x.partition(), x.key(),
                        x.calls(), x.busy(), x.bytes()});
      return rows;
    };
    auto& load = reply.load();
    done(http::load_view{rows_of(load.nodes()), rows_of(load.partitions()),
                         rows_of(load.keys())});
  });
}

void http_backend::plan(std::string region,
                        http::callback<http::plan_view> done) {
  planned({}, std::move(region), false, std::move(done));
}

void http_backend::plan_drain(std::string name,
                              http::callback<http::plan_view> done) {
  auto node = node_.map.node(name);
  if (!node)
    return done(http::api_error{http::api_errc::unknown_node,
                                "no node '" + name + "'"});
  if (auto lost = cut_off())
    return done(*lost);
  node_.actors.post([id = node->id, done](coordinator_actor& self) {
    auto reply = self.core().try_drain(boot_now(), id);
    if (reply.code() != 0)
      return done(to_api(reply));
    done(to_plan(reply, reply.index()));
  });
}

void http_backend::rebalance(const http::caller& by, std::string region,
                             http::callback<http::plan_view> done) {
  planned(by, std::move(region), true, std::move(done));
}

void http_backend::move(const http::caller& by, http::move_request request,
                        http::callback<http::move_accepted> done) {
  http::move_accepted out;
  out.move = {request.region, request.partition, {}, request.to};
  proto::CommandRequest what;
  what.mutable_move()->set_region(request.region);
  what.mutable_move()->set_partition(request.partition);
  what.mutable_move()->set_to(request.to);
  what.mutable_move()->set_accept_loss(request.accept_loss);
  if (auto found = node_.map.find(request.region))
    if (request.partition < found->partitions.size()) {
      auto& a = found->partitions[request.partition];
      out.move.from = node_.map.name_of(a.owner);
      out.epoch = a.epoch;
      if (request.empty) {
        auto to = node_.map.node(request.to);
        if (!to)
          return done(http::api_error{http::api_errc::unknown_node,
                                      "no node '" + request.to + "'"});
        auto& row = *what.mutable_map()->mutable_assign()->add_rows();
        row.set_region(found->id.value);
        row.set_partition(request.partition);
        row.set_node(to->id.value);
        row.set_state_lost(true);
      }
    }
  command(by, std::move(what), [out, done](const proto::CommandReply& r) {
    if (r.code() != 0)
      return done(to_api(r));
    done(out);
  });
}

void http_backend::configure(const http::caller& by, http::region_change change,
                             http::callback<http::region_changed> done) {
  auto cmd = command_of(change);
  if (!cmd)
    return done(cmd.error());
  proto::CommandRequest what;
  *what.mutable_map()->mutable_configure_region() = *cmd;
  command(by, std::move(what),
          answering_region(change.region, std::move(done)));
}

void http_backend::try_region(http::region_change change,
                              http::callback<http::region_trial> done) {
  auto cmd = command_of(change);
  if (!cmd)
    return done(cmd.error());
  node_.actors.post([cmd = *cmd, done](coordinator_actor& self) {
    auto trial = self.core().try_region(boot_now(), cmd);
    if (trial.reply.code() != 0)
      return done(to_api(trial.reply));
    done(http::region_trial{cmd.region(), trial.change,
                            to_plan(trial.reply, trial.reply.index())});
  });
}

void http_backend::delete_region(const http::caller& by, std::string region,
                                 bool force,
                                 http::callback<http::region_changed> done) {
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_delete_region();
  cmd.set_region(region);
  cmd.set_force(force);
  command(by, std::move(what), answering_region(region, std::move(done)));
}

void http_backend::finish_upgrade(const http::caller& by,
                                  http::callback<http::upgrade_finished> done) {
  proto::CommandRequest what;
  what.mutable_map()->mutable_raise_level();
  command(by, std::move(what), [done](const proto::CommandReply& r) {
    if (r.code() != 0)
      return done(to_api(r));
    done(http::upgrade_finished{r.index()});
  });
}

void http_backend::reload(std::string node,
                          http::callback<http::options_reloaded> done) {
  if (node != node_.self.name) {
    for (auto& [id, other] : node_.map.nodes())
      if (other.name == node && other.liveness != liveness::removed)
        return done(http::api_error{
            http::api_errc::refused,
            "this is " + node_.self.name + ", and " + for_people(node)
                + " reads its own options",
            other.http_address.empty() ? "send it SIGHUP: it has no HTTP"
                                       : "ask it at " + other.http_address});
    return done(http::api_error{http::api_errc::unknown_node,
                                "there is no node '" + for_people(node) + "'"});
  }
  auto out = node_.reload();
  if (out.why)
    return done(
        http::api_error{to_api(out.why.code), out.why.detail, out.why.hint});
  done(http::options_reloaded{node, out.taken, out.waiting});
}

void http_backend::forget(const http::caller& by, std::string node,
                          http::callback<http::node_command_accepted> done) {
  proto::CommandRequest what;
  what.mutable_forget()->set_node(node);
  http::node_command_accepted out{node, http::node_state::left};
  auto nodes = node_.map.nodes();
  if (auto known = node_.map.node(node))
    for (auto& region : node_.map.regions())
      for (auto& a : region.partitions) {
        out.begin_empty += a.awaits_restart() && a.owner == known->id
                           && !region.settings.durable();
        out.last_copies += keeper_places::is_last(nodes, known->id, a);
      }
  command(by, std::move(what), [this, out, done](const proto::CommandReply& r) {
    if (r.code() != 0)
      return done(to_api(r));
    if (out.begin_empty > 0)
      logger().warn("{}: {} is forgotten: {} partitions whose state was saved "
                    "on its disk start empty",
                    node_.self.name, for_people(out.node), out.begin_empty);
    if (out.last_copies > 0)
      logger().warn("{}: {} is forgotten: keep its disk, which has the last "
                    "replicas of {} partitions",
                    node_.self.name, for_people(out.node), out.last_copies);
    done(out);
  });
}

void http_backend::remove(const http::caller& by, std::string node,
                          http::callback<http::node_command_accepted> done) {
  proto::CommandRequest what;
  what.mutable_map()->mutable_remove_node()->set_node(node);
  command(by, std::move(what),
          [this, node, done](const proto::CommandReply& r) {
            if (r.code() != 0)
              return done(to_api(r));
            auto record = node_.map.node(node).value_or(node_record{});
            record.name = node;
            record.intent = intent::drain;
            done(accepted_for(record));
          });
}

void http_backend::suspend(const http::caller& by,
                           http::suspend_request request,
                           http::callback<http::region_changed> done) {
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_suspend();
  cmd.set_region(request.region);
  cmd.set_partition(request.partition);
  cmd.set_resume(request.resume);
  command(by, std::move(what),
          answering_region(request.region, std::move(done)));
}

http::node_command_accepted
http_backend::accepted_for(const node_record& node) const {
  http::node_command_accepted out{node.name, state_of(node, node_.map.state()),
                                  0};
  auto all = node_.map.owned();
  for (auto& [region, n] : all[node.id])
    out.partitions += n;
  return out;
}

void http_backend::intend(const http::caller& by, std::string name,
                          proto::Intent wish,
                          http::callback<http::node_command_accepted> done) {
  auto node = node_.map.node(name);
  if (!node)
    return done(http::api_error{http::api_errc::unknown_node,
                                "no node '" + name + "'"});
  if (wish == proto::INTENT_RESTART
      && node_.actors.damaged_nodes().contains(node->id))
    return done(http::api_error{
        http::api_errc::refused,
        "'" + name + "' is repairing a corrupt log, and cannot restart",
        "retry when troupectl health no longer reports this"});
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_set_intent();
  cmd.set_node(node->id.value);
  cmd.set_intent(wish);
  // In the words of the leader for the rest: one of an earlier release takes
  // this as it is.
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
  command(by, std::move(what),
          [this, node = std::move(*node), done](const proto::CommandReply& r) {
            if (r.code() != 0)
              return done(to_api(r));
            done(accepted_for(node));
          });
}

void http_backend::drain(const http::caller& by, std::string node,
                         http::callback<http::node_command_accepted> done) {
  intend(by, std::move(node), proto::INTENT_DRAIN, std::move(done));
}

void http_backend::undrain(const http::caller& by, std::string node,
                           http::callback<http::node_command_accepted> done) {
  intend(by, std::move(node), proto::INTENT_UNSPECIFIED, std::move(done));
}

void http_backend::restart(const http::caller& by, std::string node,
                           http::callback<http::node_command_accepted> done) {
  intend(by, std::move(node), proto::INTENT_RESTART, std::move(done));
}

} // namespace troupe
