// What the coordinator has decided, performed.
#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <troupe/actors/error.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/log/copy_mark.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>

namespace troupe {

// Files that are open can be written on, and would be lost with the process.
void node::impl::look_at_directory() {
  if (identity_path_.empty())
    return;
  auto is_gone = [](const std::filesystem::path& what) {
    std::error_code why;
    return !std::filesystem::exists(what, why) && !why;
  };
  auto directory = std::filesystem::path{identity_path_}.parent_path();
  auto gone = is_gone(identity_path_)         ? data_
              : is_gone(directory / "events") ? data_ + "/events"
              : is_gone(directory / "raft")   ? data_ + "/raft"
                                              : "";
  std::unique_lock guard{mutex_};
  if (gone.empty() || broken_)
    return;
  guard.unlock();
  give_up({errc::data_directory,
           gone + " was deleted, moved or emptied while the node ran",
           "start it with the moved directory; or with an empty one, if "
           "other nodes have its data"});
}

void node::impl::ticked(const node_core& core, boot_time late) {
  auto now = boot_now();
  late_.observe(in_seconds(late));
  if (crashes_)
    crashes_->tick(core);
  loading_.set(static_cast<double>(core.loading().size()));
  if (late > quorum_patience(options_.settings))
    awake_since_ = now; // it heard nobody, which says nothing of them
  mirror_.update(core, now, awake_since_);
  tell_of(core, now);
  changed_.notify_all();
  if (http_)
    http_->ticked(now, core.lease_end());
}

void node::impl::tell_of(const node_core& core, boot_time now) {
  events_.drop_ended();
  auto lines = events_.take_lines(now);
  // Elected in what is history to it.
  auto& led = core.leadership();
  if (core.joined() && events_.begin() && led.leader)
    lines.push_back({spdlog::level::info,
                     for_people(core.map().name_of(led.leader))
                         + " leads, term " + std::to_string(led.term.value)});
  log_all(lines);
  health_.clock.look(core, now);
  health_.check_disk(now, disk_->writes_since());
  if (phase_ != phase::started)
    return;
  auto heard = core.lease_end();
  if (!health_.has_lost_quorum() && awake_since_ != boot_time{0})
    heard = std::max(heard, awake_since_ + quorum_patience(options_.settings));
  health_.check_quorum(core, now, heard);
  if (now >= heard)
    entry_->seek_members(now);
  health_.check_drain(core, now);
  follow_store(core, now);
  if (stop_asked_ < 0 && health_.is_ready_for_removal(core))
    request_stop(stop_kind::drain);
}

void node::impl::follow_store(const node_core& core, boot_time now) {
  if (!core.joined())
    return;
  auto& self = *core.map().node(identity_.node);
  auto wish = self_drain_.tick(now, store_.is_failing(), self);
  if (!wish)
    return;
  bool drains = wish == intent::drain;
  proto::CommandRequest request;
  auto& command = *request.mutable_map()->mutable_set_intent();
  command.set_node(self.id.value);
  command.set_incarnation(self.incarnation.value);
  command.set_intent(drains ? proto::INTENT_DRAIN : proto::INTENT_UNSPECIFIED);
  command.set_cause(drains ? "its entity store keeps failing"
                           : "its entity store has recovered");
  member_->post(
      [request](coordinator_actor& c) { c.core().ask(c.now(), request); });
}

void node::impl::log_all(const std::vector<log_line>& lines) const {
  for (auto& [level, text] : lines)
    logger().log(level, "{}: {}", identity_.name, text);
}

// What was right for the first start is a trap once others have joined.
void node::impl::warn_if_founder(const shard_map& map) {
  bool founds_alone = options_.join.empty() || options_.expect == 1;
  auto is_other = [&](auto& one) {
    return one.first != identity_.node && one.second.is_member();
  };
  if (warned_founder_ || !founds_alone || temporary_
      || std::ranges::none_of(map.nodes(), is_other))
    return;
  warned_founder_ = true;
  logger().warn("{}: if it ever starts without its data directory, it may "
                "bootstrap a second cluster: for its next start, give it a "
                "join list with the other nodes, and do not set expect to 1",
                identity_.name);
}

void node::impl::region_changed(const region_record& region) {
  mirror_.update(region);
}

void node::impl::partition_changed(const region_record& region,
                                   partition_id p) {
  mirror_.update(region, p);
}

void node::impl::nodes_changed(const node_core& core) {
  mirror_.update_nodes(core);
  warn_if_founder(core.map());
  auto* self = core.map().node(identity_.node);
  bool restart = self && self->intent == intent::restart
                 && self->incarnation == identity_.self
                 && self->liveness == liveness::up;
  if (restart && phase_ == phase::started)
    request_stop(stop_kind::restart);
}

void node::impl::happened(const proto::Event& event) {
  health_.happened(event);
  events_.add(event);
}

// As a foreign node it is told that its cluster knows a later start.
void node::impl::stop_process(const failure& why) {
  if (why.code == errc::foreign_node && phase_ == phase::starting) {
    std::lock_guard guard{mutex_}; // each peer says so
    if (!broken_)
      (void)disk::set_copy_mark(disk::posix_file_system(), data_,
                                why.detail + '\n');
  }
  give_up(why);
}

void node::impl::give_up(const failure& why) {
  logger().error("{}: {}: {}; {}", identity_.name, to_string(why.code),
                 why.detail, why.hint);
  {
    std::lock_guard guard{mutex_};
    if (!broken_)
      broken_ = why;
  }
  // The thread of a handler that hangs cannot be ended, and an orderly end
  // would wait for it.
  if (why.code == errc::overrun) {
    logger().flush();
    std::_Exit(exit_overrun);
  }
  request_stop(stop_kind::now);
}

} // namespace troupe
