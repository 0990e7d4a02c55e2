#include <troupe/cluster/entity/caller/view_watch.hpp>

#include <optional>

namespace troupe::entities {

using namespace std::chrono_literals;

// Rows may go only after every partition has sent its own. [INV-VIEW-10] So one
// partition's loss makes all of them begin again. [INV-VIEW-12]
static std::optional<proto::ViewCommand>
next_step_of_reload(const proto::ViewStatus& mirror, std::uint32_t partitions) {
  proto::ViewCommand command;
  command.mutable_view()->set_name(mirror.name());
  bool may_rebuild = mirror.complete() + mirror.building() == partitions
                     && mirror.undeclared() + mirror.awaiting_operator() == 0;
  if (may_rebuild && mirror.unrepaired() > 0) {
    command.set_action(command.ACTION_REBUILD);
  } else if (mirror.reloading() > 0 && mirror.erasure().is_done()
             && mirror.erasure().through() >= mirror.reload_min()) {
    command.set_action(command.ACTION_END_RELOAD);
    *command.mutable_erasure() = mirror.erasure();
  } else if (mirror.reloaded() == partitions
             && mirror.erasure().through() < mirror.reload_max()) {
    command.set_action(command.ACTION_ERASE_OBSOLETE);
    command.mutable_erasure()->set_below(mirror.reload_min());
    command.mutable_erasure()->set_through(mirror.reload_max());
  } else if (may_rebuild && mirror.reloading() > 0
             && mirror.reloading() < partitions) { // a command has missed some
    command.set_action(command.ACTION_REBUILD);
  } else {
    return std::nullopt;
  }
  return command;
}

bool view_watch::begin_round(time now, local_views own) {
  if (next_round_ == time::max() || (own == own_ && now < next_round_))
    return false;
  own_ = std::move(own);
  if (own_.partitions.empty()) {
    missing_.clear();
    return false;
  }
  next_round_ = time::max();
  return true;
}

std::vector<proto::ViewCommand>
view_watch::reported(time now, const proto::ViewReport& report) {
  next_round_ = now + 10s;
  if (report.partitions() == 0)
    return {};
  std::vector<proto::ViewCommand> commands;
  auto before = std::exchange(missing_, {});
  bool is_in_charge = !report.missed().empty(); // it cannot tell
  for (auto& one : report.views()) {
    if (!one.has_first_partition()
        || !own_.partitions.contains(one.first_partition()))
      continue;
    is_in_charge = true;
    if (one.reloading() > 0 && one.refused() == 0)
      next_round_ = now + 1s;
    if (auto command = next_step_of_reload(one, report.partitions()))
      commands.push_back(std::move(*command));
    auto lacking = report.partitions() - report.missed_size() - one.complete()
                   - one.building();
    if (lacking == 0 || one.dropping() > 0)
      continue;
    auto known =
        before.try_emplace(one.id(), absence{{}, now, now}).first->second;
    if (lacking < known.view.partitions)
      known.progressed_at = now;
    known.view = {one.name(), one.kind(), lacking};
    missing_.emplace(one.id(), std::move(known));
  }
  if (!is_in_charge)
    next_round_ = now + 1min;
  return commands;
}

std::vector<missing_view> view_watch::missing(time now) const {
  std::vector<missing_view> all;
  for (auto& [id, one] : missing_) {
    auto& added = all.emplace_back(one.view);
    added.lag = now - one.since;
    added.is_overdue = now - one.progressed_at > 1min;
  }
  return all;
}

} // namespace troupe::entities
