#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include <troupe/cluster/keep/outline.hpp>
#include <troupe/cluster/map/partition_map.hpp>
#include <troupe/cluster/rare.hpp>

namespace troupe::keep {

/// Where bytes of a row are: in which file of the log.
struct place {
  std::uint32_t file = 0;
  std::uint32_t offset = 0;
  std::uint32_t bytes = 0;
  std::uint32_t checksum = 0;

  friend bool operator==(const place&, const place&) = default;
};

/// What one node's log has of one partition: the newest state, and the rows
/// behind it.
struct chain {
  struct saved_state {
    std::vector<place> pieces; // none: there is no state
    std::uint64_t bytes = 0;
  };
  outline names;
  saved_state state;
  std::vector<place> rows; // numbered on from the state
  std::uint64_t rows_bytes = 0;
};

/// Where everything in a node's log is, and how much of it is still of use.
///
/// In:         rows, in the order in which they were written.
/// Threads:    none of its own.
class book {
public:
  /// What is written there. A row that is not the `next` changes nothing, nor
  /// does a piece of a state that does not continue the one before.
  void add(const row& what, place where);
  /// One of this partition comes soon.
  void warm(partition_key key) const { entries_.warm(key); }
  /// The same, a while later.
  void warm_end(partition_key key) const {
    if (auto* found = entries_.find(key))
      prefetch(found->chain.rows.data() + found->chain.rows.size());
  }

  /// Null: nothing of the partition is there.
  const chain* find(partition_key key) const;
  row_name last(partition_key key) const;
  std::vector<partition_key> partitions() const;
  /// What was written is read again. Files that were of no use are not there
  /// any more, so a partition may begin with rows whose state comes behind
  /// them.
  void begin_recovery() { recovers_ = true; }
  /// All is read. States that were not written to their end are of no use.
  /// False: the state of some partition is not there.
  bool end_recovery();
  /// A state of it is being written, up to this row; 0: none is.
  std::uint64_t writes_state(partition_key key) const;
  /// Those of which nothing has come behind this file are of no use, if their
  /// rows are there.
  void give_up_states(std::uint32_t file);
  /// The rest of this one will not be written.
  void give_up_state(partition_key key);

  /// Bytes that are of use, in all files.
  std::uint64_t used() const { return used_; }
  /// Bytes of the partition that has the most.
  std::uint64_t largest() const;
  /// Partitions that have something of use in files up to this one.
  std::vector<partition_key> in_files_through(std::uint32_t file) const;
  bool is_in_files_through(partition_key key, std::uint32_t file) const;

private:
  struct unfinished { // state, until its last piece
    row_name upto;
    std::uint64_t total = 0;
    chain::saved_state state;
  };
  struct entry {
    keep::chain chain;
    unfinished next;
    // While the log is read again: rows that follow others of a file that is
    // gone. A state comes for those, or all of them are undone.
    rare<keep::chain> loose;
  };

  void add_piece(entry& to, const row& what, place where);
  void add_events(entry& to, const row& what, place where);
  void append(chain& to, const row& what, place where);
  void undo(chain& in, std::uint64_t from_number);
  void clear(chain& what);
  void drop_loose(entry& of);
  void cut(chain& from, std::size_t rows);
  void forget(chain::saved_state& what);
  void give_up(unfinished& what);

  partition_map<entry> entries_;
  std::uint64_t used_ = 0;
  bool recovers_ = false;
};

} // namespace troupe::keep
