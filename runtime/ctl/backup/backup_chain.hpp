#pragma once

#include <map>
#include <optional>
#include <vector>

#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/backup/cut_file.hpp>
#include <troupe/runtime/ctl/backup/cut_name.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/store/read_ahead.hpp>

namespace troupe::ctl {

/// The data of all partitions as of one cut: a full cut and the increments
/// since.
struct chain_state {
  struct block {
    std::size_t cut; // an index of the chain
    std::uint64_t offset;
    std::uint32_t bytes;
    std::uint32_t checksum;
  };
  struct partition {
    replication::entry_id last;
    std::vector<block> blocks;
    /// `last` is that of the full cut, and some later cuts were not read.
    bool is_doubtful = false;
  };

  cut_index newest;
  std::map<std::string, std::map<partition_id, partition>> regions;
  std::uint64_t full_time_ms = 0;
  std::uint64_t full_bytes = 0;
  std::uint64_t added_bytes = 0; // by the increments, as is the next
  std::uint64_t added_blocks = 0;

  /// Adds a full cut, or the next increment.
  void add(std::size_t cut, cut_index index);
};

/// The files of one chain that a folder has, in order. Any may be missing.
///
/// Invariants: [INV-STORE-9] in runtime/store/README.md.
/// Errors:     throws `failure`, naming the file.
struct backup_chain {
  store_ptr store;
  std::string cluster;        // its `cluster_tag`
  std::vector<cut_name> cuts; // with the time 0 if that cannot be read
  std::vector<std::uint64_t> sizes;

  stored_file file_at(std::size_t at) const {
    return {cuts[at].file(), sizes[at]};
  }
  std::string path_at(std::size_t at) const {
    return store->path_of(cuts[at].file());
  }
  cut_index index_at(std::size_t at) const;
  /// For the cuts from `first` up to `last`, which it numbers from 0.
  read_ahead<cut_reader> readers(std::size_t first, std::size_t last,
                                 cut_reader::purpose why) const;

  /// No file is missing between this cut and the one before.
  bool follows_directly(std::size_t at) const {
    return at > 0 && cuts[at - 1].number + 1 == cuts[at].number;
  }
  /// Names the file that is missing before this cut.
  failure missing_before(std::size_t at) const;
  /// The full cut that this one needs, or else the first of its run.
  std::size_t base_of(std::size_t at) const;

  /// Enough to add the next cut. From object storage, it reads only the full
  /// cut and the latest `increments_max` others.
  chain_state state_at(std::size_t at,
                       std::size_t increments_max = SIZE_MAX) const;
  saved_cut open(std::size_t at) const;

  enum class depth { names, indexes, data };
  /// Visits the cuts that can be restored, as far as that depth tells. Returns
  /// the first defect. Increments at the start have lost their full cut to age,
  /// which is none.
  std::optional<failure>
  each_usable(depth how, const std::function<void(std::size_t)>& visit) const;

private:
  cut_index index_in(std::size_t at, const cut_reader& file) const;
  void advance(chain_state& state, std::size_t at,
               const cut_reader& file) const;
};

} // namespace troupe::ctl
