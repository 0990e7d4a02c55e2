#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/runtime/log/directory_lock.hpp>
#include <troupe/runtime/log/result.hpp>

namespace troupe::disk {

struct partition_state {
  std::string region;
  partition_id partition = 0;
  troupe::epoch epoch;
  std::string bytes;
};

/// What partitions save before an announced restart, one file each, in
/// `<data directory>/partitions`.
///
/// Out:     a file is the old one or the new one, whole. It is durable after
///          the next `sync`, which covers all that were saved and removed.
/// Errors:  `corrupt` and `foreign` name the file; one bad file does not hide
///          the others.
/// Threads: one at a time; `has` may be called beside it.
class partition_state_files {
public:
  static result<partition_state_files> open(const directory_lock& lock);

  /// `invalid` if the region's name is longer than 200 bytes.
  result<void> save(std::string_view region, partition_id partition,
                    epoch which, std::string_view bytes);
  /// Nothing if there is none. It is the caller that compares epochs.
  result<std::optional<partition_state>> load(std::string_view region,
                                              partition_id partition) const;
  /// Whether there is anything that was saved at that epoch, or may have been.
  bool has(std::string_view region, partition_id partition, epoch which) const;
  /// What was saved at that epoch. If it cannot be read it is kept under a name
  /// of its own, which the error tells, out of the way of what is saved later.
  /// Whoever mends it there, or puts another one there, finds it used the next
  /// time.
  result<std::optional<partition_state>>
  find(std::string_view region, partition_id partition, epoch which);
  /// Reads all but those that are set aside. How many there are.
  result<std::size_t> verify() const;
  /// Fine if there is none.
  result<void> remove(std::string_view region, partition_id partition);
  /// All of them: after the restart, when none may be read again.
  result<void> remove_all();
  /// Those of all other regions than these, also what could not be read.
  result<void> remove_except(const std::vector<std::string>& regions);
  /// Costs nothing if nothing has changed.
  result<void> sync();

private:
  partition_state_files(file_system& fs, std::string directory);
  std::string path(std::string_view region, partition_id partition) const;
  result<std::optional<partition_state>> read(const std::string& file,
                                              std::string_view region,
                                              partition_id partition) const;
  bool is_of(const std::string& file, epoch which) const;

  file_system* fs_;
  std::string directory_;
  bool changed_ = true; // since the last sync, perhaps by an earlier process
};

} // namespace troupe::disk
