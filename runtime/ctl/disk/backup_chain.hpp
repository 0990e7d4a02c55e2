#pragma once

#include <map>
#include <optional>
#include <vector>

#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/disk/cut_file.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

/// The data of all partitions as of one cut: a full cut and the increments
/// since.
struct chain_state {
  struct block {
    std::uint64_t cut;
    std::uint64_t offset;
    std::uint32_t bytes;
    std::uint32_t checksum;
  };
  struct partition {
    replication::entry_id last;
    std::vector<block> blocks;
  };

  cut_index newest;
  std::map<std::string, std::map<partition_id, partition>> regions;
  std::uint64_t full_time_ms = 0;
  std::uint64_t full_bytes = 0;
  std::uint64_t added_bytes = 0; // by the increments, as is the next
  std::uint64_t added_blocks = 0;
};

/// The folder of a continuous backup (format 2). Cut N is the file N.cut. The
/// empty files N.first and N.last mark the ends, so that a loss there is
/// noticed.
///
/// Invariants: [INV-STORE-9] in runtime/store/README.md.
/// Errors:     throws `failure`, naming the file.
class backup_chain {
public:
  explicit backup_chain(std::string directory);

  bool empty() const { return last_ == 0; }
  std::uint64_t first() const { return first_; }
  std::uint64_t last() const { return last_; }
  std::string path_of(std::uint64_t number, const char* suffix = ".cut") const;

  cut_index index_of(std::uint64_t number) const;
  /// Adds a full cut, or the next increment.
  void advance(chain_state& state, std::uint64_t number) const;
  chain_state state_at(std::uint64_t number) const;
  /// The last cut that is not after this time, if there is one.
  std::optional<std::uint64_t> find(std::uint64_t time_ms) const;
  saved_cut open(std::uint64_t number) const;
  /// Visits the cuts whose indexes are intact since their full cut. Returns the
  /// first defect.
  std::optional<failure>
  each_usable(const std::function<void(const cut_index&)>& visit) const;
  /// From the newest cut that is readable; otherwise empty.
  std::string cluster_id() const;
  void check_presence(std::uint64_t from) const;
  /// Reads every byte.
  void verify() const;

  /// The file of the next cut is complete.
  void extend();
  /// Deletes the cuts before this full one, and returns their size.
  std::uint64_t prune(std::uint64_t first);

private:
  std::vector<std::uint64_t> numbers_with(std::string_view suffix) const;
  void move_marker(const char* suffix, std::uint64_t from,
                   std::uint64_t to) const;

  std::string directory_;
  std::uint64_t first_ = 1;
  std::uint64_t last_ = 0;
};

} // namespace troupe::ctl
