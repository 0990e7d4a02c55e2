#include <troupe/runtime/node/node_parts.hpp>

#include <filesystem>

#include <troupe/runtime/log/copy_mark.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

void node_parts::happened(const proto::Event& event) {
  bool degraded = event.kind() == proto::EVENT_KIND_DEGRADED;
  if (degraded || event.kind() == proto::EVENT_KIND_RESTORED) {
    mirror.happened(event, boot_now());
    auto& level =
        metrics.level("troupe_degraded_level",
                      "Alert level of a region running without a lease: 0 "
                      "none, 1 notice, 2 warning, 3 critical.",
                      {{"region", event.region()}});
    level.set(degraded ? level.value() + 1 : 0);
  }
  if (event.kind() == proto::EVENT_KIND_BLOCKED
      || event.kind() == proto::EVENT_KIND_UNBLOCKED)
    mirror.happened(event, boot_now());
  events.add(event);
}

void node_parts::log_all(const std::vector<log_line>& lines) const {
  for (auto& line : lines)
    write_log_line(identity.name, line);
}

void node_parts::request_stop(node::stop_kind how) noexcept {
  int none = -1;
  stop_asked.compare_exchange_strong(none, static_cast<int>(how));
  stop_signal.release();
}

void node_parts::give_up(const failure& why) {
  logger().error("{}: {}: {}; {}", identity.name, to_string(why.code),
                 why.detail, why.hint);
  {
    std::lock_guard guard{mutex};
    if (!broken)
      broken = why;
  }
  // The thread of a handler that hangs cannot be ended, and an orderly end
  // would wait for it.
  if (why.code == errc::overrun) {
    logger().flush();
    std::_Exit(exit_overrun);
  }
  request_stop(node::stop_kind::now);
}

// As a foreign node it is told that its cluster knows a later start.
void node_parts::stop_process(const failure& why) {
  if (why.code == errc::foreign_node && phase == node_phase::starting) {
    std::lock_guard guard{mutex}; // each peer says so
    if (!broken)
      (void)disk::set_copy_mark(disk::posix_file_system(), data,
                                why.detail + '\n');
  }
  give_up(why);
}

// Files that are open can be written on, and would be lost with the process.
void node_parts::check_directory() {
  if (identity_path.empty())
    return;
  auto is_gone = [](const std::filesystem::path& what) {
    std::error_code why;
    return !std::filesystem::exists(what, why) && !why;
  };
  auto folder = std::filesystem::path{identity_path}.parent_path();
  auto gone = is_gone(identity_path)       ? data
              : is_gone(folder / "events") ? data + "/events"
              : is_gone(folder / "raft")   ? data + "/raft"
                                           : "";
  std::unique_lock guard{mutex};
  if (gone.empty() || broken)
    return;
  guard.unlock();
  give_up({errc::data_directory,
           gone + " was deleted, moved or emptied while the node ran",
           "start it with the moved directory; or with an empty one, if "
           "other nodes have its data"});
}

} // namespace troupe
