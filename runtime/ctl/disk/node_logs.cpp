#include <troupe/runtime/ctl/disk/node_logs.hpp>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <optional>

#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::ctl {

namespace {

const std::string aside_prefix = "before-recovery-";
const std::string disks_file = "/with";

std::list<offline_disk> open_earlier(const std::string& directory) {
  std::set<std::filesystem::path> all;
  for (const auto& one : std::filesystem::directory_iterator{directory})
    if (one.path().filename().string().starts_with(aside_prefix)
        && std::filesystem::exists(one.path() / "raft"))
      all.insert(one.path());
  std::list<offline_disk> out;
  for (const auto& one : all)
    try {
      out.emplace_back(one.string());
    } catch (const failure&) {
      std::printf("%s cannot be read, and is left out.\n", one.c_str());
    }
  return out;
}

// Returns nothing if the Raft log is unreadable. The event log may be intact.
std::optional<log_end> end_in(const disk::directory_lock& lock,
                              const disk::identity& who) {
  auto opened = open_log(lock, who);
  return opened ? std::optional{end_of(*opened)} : std::nullopt;
}

} // namespace

bool is_group_member(const disk::identity& who) {
  return who.founding.starts_with("group");
}

disk::store_settings settings_for(const disk::identity& who) {
  disk::store_settings out;
  out.cluster = who.cluster;
  out.node = who.node;
  out.self = who.self;
  out.background = false;
  return out;
}

disk::result<disk::opened_store> open_log(const disk::directory_lock& lock,
                                          const disk::identity& who) {
  auto settings = settings_for(who);
  settings.reserve_bytes = 0;
  settings.marks_end = !is_group_member(who);
  auto out = disk::raft_store::open(lock, settings);
  if (out && out->report.segments == 0 && who.has_log)
    return disk::refusal{disk::errc::corrupt,
                         lock.directory()
                             + "/raft: the log files are missing: without them "
                               "this node could vote twice; restore the files, "
                               "or let it rejoin with an empty directory"};
  return out;
}

log_end end_of(const disk::opened_store& opened) {
  const auto& all = opened.state;
  return all.log.empty() ? std::pair{all.snapshot.term, all.snapshot.index}
                         : std::pair{all.log.back().term, all.log.back().index};
}

std::filesystem::path set_aside(const disk::directory_lock& lock,
                                const std::set<node_id>& disks) {
  auto& files = lock.fs();
  auto out = lock.directory() + '/' + aside_prefix + std::to_string(wall_ms());
  std::string ids;
  for (auto id : disks)
    ids += std::to_string(id.value) + '\n';
  auto identity = take(disk::read_file(files, lock.directory() + "/identity"));
  check(disk::make_directory(files, out));
  check(disk::replace_file(files, out + "/identity", identity));
  check(disk::replace_file(files, out + disks_file, ids));
  check(disk::sync_directory(files, out));
  return out;
}

node_logs::node_logs(const disk::directory_lock& lock,
                     const disk::identity& who)
    : earlier_(open_earlier(lock.directory())), lock_(&lock), who_(&who) {
  auto first = std::ranges::find(earlier_, who.self,
                                 [](auto& one) { return one.who().self; });
  if (first == earlier_.end() || first->who().cluster == who.cluster)
    return; // it was started since, or its files were restored
  for (const auto& one : earlier_)
    if (one.who() == first->who()) {
      lock_ = &one.lock();
      who_ = &one.who();
    }
  for (const auto& one : earlier_)
    if (one.who().self == who.self)
      since_start_.insert(&one);
  std::ifstream ids{earlier_.back().lock().directory() + disks_file};
  for (node_id id; ids >> id.value;)
    disks_.insert(id);
}

bool node_logs::check(const offline_disk& other,
                      const std::function<bool(log_end)>& is_newer) const {
  const auto& directory = other.lock().directory();
  node_logs theirs{other.lock(), other.who()};
  const auto& cluster = theirs.who_->cluster;
  auto end = end_in(*theirs.lock_, *theirs.who_);
  if (cluster == who_->cluster) {
    if (!end)
      std::printf("The shard map log in %s cannot be read: it is treated as "
                  "the older log.\n",
                  directory.c_str());
    if (end && is_newer(*end))
      throw failure{exit_code::refused, directory + " has a newer log",
                    "recover that directory, and pass this one to --with"};
    return false;
  }
  auto then = std::ranges::find(earlier_, cluster,
                                [](auto& one) { return one.who().cluster; });
  if (then == earlier_.end() && cluster != who_->events_cluster())
    throw failure{exit_code::refused, directory + " belongs to another cluster",
                  "name the directory of another node of the same cluster"};
  auto own =
      then == earlier_.end() ? std::nullopt : end_in(then->lock(), then->who());
  return !end || !own || end > own;
}

} // namespace troupe::ctl
