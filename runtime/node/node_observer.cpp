#include <troupe/runtime/node/node_observer.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

// The age of the oldest read or write in progress.
static boot_time disk_wait(const node_parts& node, boot_time now) {
  return std::max(now - node.disk->writes_since().value_or(now),
                  node.store.read_age());
}

void node_observer::plane_wakes() {
  node_.actors->tell(coordinator_wake{});
}

void node_observer::region_refused(const std::string& region,
                                   const std::string& why) {
  proto::Event out;
  out.set_kind(proto::EVENT_KIND_REFUSED);
  out.set_local(true);
  out.set_time_ms(node_.view.time_ms());
  out.set_region(region);
  out.set_text(why);
  node_.happened(out);
  node_.health.set_refusal(region, why);
}

void node_observer::handler_failed(handler_failure what) {
  if (auto* region = node_.actors->plane().find(what.region))
    region->meter->count_errors(errc::handler_failed);
  auto left_out = failures_.add(what.region, boot_now());
  if (!left_out)
    return;
  auto more = *left_out > 0 ? "; " + std::to_string(*left_out)
                                  + " similar lines were suppressed"
                            : "";
  if (failures_.is_new(what) || *left_out > 0)
    logger().warn("{}: region '{}', partition {}: {} failed: {}{}{}",
                  node_.name(), for_people(what.region), what.partition,
                  what.where, what.why,
                  what.ends ? "; its actor is restarted" : "", more);
  if (!what.ends) // else the map says so
    node_.happened(to_event(std::move(what), node_.view.time_ms()));
}

void node_observer::callback_failed(const std::string& why) {
  if (failed_callbacks_.add("", "ask"))
    logger().warn("{}: the callback of an ask failed: {}", node_.name(), why);
}

void node_observer::local_only_type(const std::string& region,
                                    const std::string& type) {
  logger().warn("{}: a message to region '{}' has a {}, which will be refused "
                "once its key is on another node: send a protobuf message, or "
                "register a struct with add_message_type",
                node_.name(), for_people(region), type);
}

void node_observer::lost_message(dead_letter letter) {
  node_.happened(to_event(std::move(letter), node_.view.time_ms()));
}

void node_observer::ticked(const node_core& core, boot_time late) {
  auto now = boot_now();
  late_.observe(in_seconds(late));
  if (node_.crashes)
    node_.crashes->tick(core);
  loading_.set(static_cast<double>(core.facts().loading.size()));
  if (late > quorum_timeout(node_.options.settings))
    awake_since_ = now; // it heard nobody, which says nothing of them
  node_.mirror.update(core, now, awake_since_);
  check_and_log(core, now);
  node_.changed.notify_all();
  if (node_.http)
    node_.http->messages().ticked(now, core.lease_end());
}

void node_observer::check_and_log(const node_core& core, boot_time now) {
  node_.events.subscribers.drop_ended();
  auto lines = node_.events.take_lines(now);
  // Elected in what is history to it.
  auto& led = core.leadership();
  if (core.joined() && node_.events.begin() && led.leader)
    lines.push_back({spdlog::level::info,
                     for_people(core.map().name_of(led.leader))
                         + " leads, term " + std::to_string(led.term.value)});
  node_.log_all(lines);
  node_.health.clock.check(core, now);
  node_.health.check_disk_speed(now, disk_wait(node_, now),
                                node_.store.read_age());
  if (node_.phase != node_phase::started)
    return;
  auto heard = core.lease_end();
  if (!node_.health.has_lost_quorum() && awake_since_ != boot_time{0})
    heard =
        std::max(heard, awake_since_ + quorum_timeout(node_.options.settings));
  node_.health.set_quorum_lost(core.lease_end() != boot_time{0}
                               && now >= heard);
  if (now >= heard)
    node_.entry->seek_members(now);
  drain_.check(core, node_.mirror, now);
  follow_storage(core, now);
  if (node_.stop_asked < 0 && drain_.is_ready_for_removal(core))
    node_.request_stop(node::stop_kind::drain);
}

void node_observer::follow_storage(const node_core& core, boot_time now) {
  if (!core.joined())
    return;
  auto& self = *core.map().node(node_.identity.node);
  if (disk_wait(node_, now) > std::chrono::seconds{2})
    hangs_until_ = now + std::chrono::seconds{3}; // spans slow writes in a row
  bool hangs = now < hangs_until_;
  auto wish = self_drain_.tick(now, hangs || node_.store.is_failing(), self);
  if (!wish)
    return;
  bool drains = wish == intent::drain;
  proto::CommandRequest request;
  auto& command = *request.mutable_map()->mutable_set_intent();
  command.set_node(self.id.value);
  command.set_incarnation(self.incarnation.value);
  command.set_intent(drains ? proto::INTENT_DRAIN : proto::INTENT_UNSPECIFIED);
  command.set_cause(!drains ? "its disk or entity store has recovered"
                    : hangs ? "its disk hangs"
                            : "its entity store keeps failing");
  node_.actors->post(
      [request](coordinator_actor& c) { c.core().ask(c.now(), request); });
}

// What was right for the first start is a trap once others have joined.
void node_observer::warn_if_founder(const shard_map& map) {
  bool founds_alone = node_.options.join.empty() || node_.options.expect == 1;
  auto is_other = [&](auto& one) {
    return one.first != node_.identity.node && one.second.is_member();
  };
  if (warned_founder_ || !founds_alone || node_.temporary
      || std::ranges::none_of(map.nodes(), is_other))
    return;
  warned_founder_ = true;
  logger().warn("{}: if it ever starts without its data directory, it may "
                "bootstrap a second cluster: for its next start, give it a "
                "join list with the other nodes, and do not set expect to 1",
                node_.name());
}

void node_observer::region_changed(const region_record& region) {
  node_.mirror.update(region);
}

void node_observer::partition_changed(const region_record& region,
                                      partition_id p) {
  node_.mirror.update(region, p);
}

void node_observer::nodes_changed(const node_core& core) {
  node_.mirror.update_nodes(core);
  warn_if_founder(core.map());
  auto* self = core.map().node(node_.identity.node);
  bool restart = self && self->intent == intent::restart
                 && self->incarnation == node_.identity.self
                 && self->liveness == liveness::up;
  if (restart && node_.phase == node_phase::started)
    node_.request_stop(node::stop_kind::restart);
}

void node_observer::goes_on_leaving(const departing& what) {
  if (what.now == departing::stage::no_room)
    logger().error(
        "{}: no space in {} for the snapshots of its partitions: other nodes "
        "take them over, and it leaves; free disk space, then restart it",
        node_.name(), node_.data);
  node_.actors->set_departure_state(what);
}

} // namespace troupe
