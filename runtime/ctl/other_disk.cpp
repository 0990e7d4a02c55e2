#include <troupe/runtime/ctl/other_disk.hpp>

#include <algorithm>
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

auto order(keep::row_name of) {
  return std::pair{of.epoch, of.number};
}

keep::row_name kept_in(const keep::outline& copy) {
  return {copy.epoch_of(copy.kept()), copy.kept()};
}

bool lacks_kept(const keep::outline& copy, const keep::outline& other) {
  auto kept = kept_in(other);
  return order(kept) > order(kept_in(copy))
         && std::ranges::none_of(copy.ends(), [&](keep::row_name end) {
              return end.epoch == kept.epoch && end.number >= kept.number;
            });
}

// A later owner has begun with all that an earlier one had answered, unless it
// began on an earlier copy of its disk, and never ran.
bool is_better(const keep::outline& copy, const keep::outline& than) {
  return lacks_kept(than, copy)
         || (!lacks_kept(copy, than)
             && order(copy.last()) > order(than.last()));
}

void give(partition_key key, const disk::event_log& from,
          const keep::outline& more, disk::event_log& to,
          const keep::outline& has) {
  auto ends = has.ends();
  std::string gone;
  if (more.common(ends) < has.state_number()) { // no row cuts into a state
    ends.clear();
    if (more.state_number() == 0)
      keep::write({keep::row::kind::gone, key, has.last().epoch}, gone);
  }
  for (auto& part : take(from.rows_behind(key, ends, more.last().number)))
    check(to.append(std::exchange(gone, {}) + part));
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
    auto more = from->names(key);
    if (is_better(more, has)) {
      give(key, *from, more, to, has);
      ++out;
    }
    // No row says so of the last one, and the next disk is judged by it.
    if (auto kept = kept_in(more); kept.number > to.names(key).kept()) {
      std::string row;
      keep::write({keep::row::kind::kept, key, kept.epoch, kept.number}, row);
      check(to.append(row));
    }
  }
  return out;
}

} // namespace troupe::ctl
