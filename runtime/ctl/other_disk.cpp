#include <troupe/runtime/ctl/other_disk.hpp>

#include <filesystem>
#include <utility>

#include <troupe/runtime/ctl/disk_refusals.hpp>

namespace troupe::ctl {

namespace {

disk::result<disk::directory_lock> keep_unused(const std::string& directory) {
  if (!std::filesystem::exists(directory + "/identity"))
    throw failure{exit_code::refused, directory + " is no data directory",
                  "name that of another node of the cluster"};
  auto out =
      disk::directory_lock::acquire(disk::posix_file_system(), directory);
  if (!out && out.error().code == disk::errc::locked)
    refuse(out.error());
  return out;
}

} // namespace

other_disk::other_disk(const std::string& directory)
    : unused_(keep_unused(directory)),
      lock_(take(disk::directory_lock::acquire(files_, directory))),
      who_(take(disk::identity_file{lock_}.load()).value()) {
}

std::size_t other_disk::give_newer(disk::event_log& to) const {
  auto from = take(disk::event_log::open(lock_, who_, false));
  std::size_t out = 0;
  for (auto key : from->partitions()) {
    auto has = to.names(key);
    auto last = from->last(key);
    // A later owner has begun with all that an earlier one had answered.
    if (std::pair{last.epoch, last.number}
        <= std::pair{has.last().epoch, has.last().number})
      continue;
    for (auto& part : take(from->rows_behind(key, has.ends(), last.number)))
      check(to.append(part));
    ++out;
  }
  return out;
}

} // namespace troupe::ctl
