#include <troupe/runtime/ctl/disk/offline_disk.hpp>

#include <cstdio>
#include <filesystem>

#include <troupe/runtime/ctl/output/disk_refusals.hpp>

namespace troupe::ctl {

namespace {

disk::result<disk::directory_lock> lock_existing(const std::string& directory) {
  if (!std::filesystem::exists(directory + "/identity"))
    throw failure{exit_code::refused, directory + " is not a data directory",
                  "name the directory of another node of the cluster"};
  auto out =
      disk::directory_lock::acquire(disk::posix_file_system(), directory);
  if (!out && out.error().code == disk::errc::locked)
    refuse(out.error());
  return out;
}

} // namespace

offline_disk::offline_disk(const std::string& directory)
    : real_lock_(lock_existing(directory)),
      lock_(take(disk::directory_lock::acquire(files_, directory))),
      who_(take(disk::identity_file{lock_}.load()).value()) {
}

std::size_t offline_disk::copy_saved_states(disk::partition_state_files& to,
                                            const shard_map& map) const {
  auto from = take(disk::partition_state_files::open(lock_));
  std::size_t out = 0;
  each_in_memory(map, [&](auto& region, partition_id p, epoch at) {
    auto& name = region.settings.name;
    if (!at || !from.has(name, p, at))
      return;
    // Read the whole state, so that this disk can replace a damaged one.
    if (auto own = to.load(name, p); own && *own && (*own)->epoch == at)
      return;
    if (auto state = from.load(name, p); !state) {
      std::printf("%s.\n", state.error().what.c_str());
    } else if (*state && (*state)->epoch == at) {
      check(to.save(name, p, at, (*state)->bytes));
      ++out;
    }
  });
  check(to.sync());
  return out;
}

const node_record* node_of(const offline_disk& disk, const shard_map& map) {
  auto& uuid = disk.who().node_uuid;
  auto* node = map.node(disk.who().node);
  return node && node->uuid == std::string{uuid.begin(), uuid.end()} ? node
                                                                     : nullptr;
}

} // namespace troupe::ctl
