#include <troupe/runtime/backup/step_runner.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/backup/compaction.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

using namespace std::chrono_literals;

proto::StorageReply step_runner::run(const proto::StorageRequest& request) {
  using step = proto::StorageRequest;
  proto::StorageReply reply;
  switch (request.step()) {
  case step::DESCRIBE:
    return describe();
  case step::COMMAND:
    return command(request.command());
  case step::HOLD:
    return hold(request);
  case step::RELEASE:
    return cut_of(request).release();
  case step::READ:
    if (auto& cut = cut_of(request); request.has_piece())
      return cut.read(request.piece());
    return reply;
  case step::FINISH:
    if (auto cut = cuts_.extract(request.session()); cut && request.follows())
      cut.mapped().retain_later_entries(true);
    return reply;
  case step::CHECK_EMPTY:
    check_empty(node_, request);
    return node_.state_types(node_.view().map);
  case step::AWAIT_STORE:
    reply.set_is_done(!is_loading(node_));
    return reply;
  case step::INSTALL:
    installer_.add(node_, request.piece());
    return reply;
  case step::SNAPSHOT:
  case step::PURGE:
    return compact(request);
  default:
    throw std::runtime_error{"this node's release lacks that step"};
  }
}

proto::StorageReply step_runner::describe() const {
  auto view = node_.view();
  if (!view.has_lease)
    throw temporary_error{"the node has no quorum"};
  proto::StorageReply reply;
  view.map.save(*reply.mutable_map());
  reply.mutable_map()->clear_events();
  return reply;
}

proto::StorageReply
step_runner::command(const proto::MapCommand& command) const {
  if (!command.has_restore() && !command.has_backup_taken()
      && !command.has_configure_region())
    throw std::runtime_error{"this command is not part of a backup or restore"};
  auto dated = command;
  if (dated.has_backup_taken() && dated.backup_taken().time_ms() == 0)
    dated.mutable_backup_taken()->set_time_ms(
        node_.actors.plane().clock().time_ms(boot_now()));
  auto answer = node_.command(dated);
  if (answer.code() != 0)
    throw std::runtime_error{answer.detail()};
  proto::StorageReply reply;
  reply.set_map_version(answer.index());
  return reply;
}

proto::StorageReply step_runner::hold(const proto::StorageRequest& request) {
  constexpr std::size_t cuts_max = 4;
  if (cuts_.size() == cuts_max)
    cuts_.erase(std::ranges::min_element(
        cuts_, {}, [](auto& one) { return one.second.used_at; }));
  cuts_.try_emplace(
      request.session(), node_,
      std::chrono::milliseconds{std::min(request.hold_ms(), 5000u)});
  auto& cut = cut_of(request);
  for (auto& mark : request.marks())
    if (mark.node() == node_.id().value)
      cut.add_stopped(partition_in(mark));
  if (request.follows())
    cut.retain_later_entries(false);
  return cut.summary();
}

local_cut& step_runner::cut_of(const proto::StorageRequest& request) {
  auto found = cuts_.find(request.session());
  if (found == cuts_.end())
    throw std::runtime_error{
        "the backup's cut is gone: the node has "
        "restarted, its disk is full, or too many backups are running"};
  found->second.used_at = boot_now();
  return found->second;
}

void step_runner::expire() {
  std::erase_if(cuts_, [&](auto& one) {
    auto idle = boot_now() - one.second.used_at;
    auto files = one.second.files_since();
    return idle > 3min
           || (idle > 1min && files > storage::log_applier::followed_files_max)
           || (node_.log.is_full() && files > 2);
  });
}

proto::StorageReply step_runner::compact(const proto::StorageRequest& request) {
  if (compaction_.valid()
      && compaction_.wait_for(0s) == std::future_status::timeout)
    return {};
  std::pair<std::uint64_t, int> step{request.session(), request.step()};
  if (std::exchange(compaction_step_, step) == step) {
    auto reply = compaction_.get();
    reply.set_is_done(true);
    return reply;
  }
  compaction_ = std::async(std::launch::async, [this, request] {
    name_thread("troupe.backup");
    if (request.step() == proto::StorageRequest::SNAPSHOT)
      return snapshot_owned(node_);
    purge_files(node_, request);
    return proto::StorageReply{};
  });
  return {};
}

} // namespace troupe::backup
