#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <test/memory_log.hpp>
#include <test/model/digest.hpp>
#include <troupe/cluster/replication/checkpoint.hpp>

namespace troupe::model {

/// The one partition.
inline constexpr partition_key the_key{region_id{1}, 0};

/// A node's log of that partition. An entry is a letter, a snapshot is all its
/// letters, and an actor's first entry is empty.
class shelf : public test::memory_log {
public:
  replication::log_summary names() const { return summary_of(the_key); }
  std::string events() const { return content(the_key); }
  std::string saved() const { return content(the_key, 0); }
  /// The most that an entity store may hold. Any slower store has a prefix.
  std::string applicable() const {
    return content(the_key, replication::last_to_apply(names()));
  }
  /// The entries after the snapshot and after the last actor's first entry.
  std::uint32_t last_events() const;
  /// The snapshot that compaction would write, if there is any.
  std::string cleaned() const;

  void add_to(digester& d) const;
};

} // namespace troupe::model
