#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <test/model/digest.hpp>
#include <troupe/cluster/keep/book.hpp>

namespace troupe::model {

/// The one partition.
inline constexpr partition_key the_key{region_id{1}, 0};

/// What a node's disk has of the partition: a real `book`, whose places hold
/// the bytes themselves. A row of events is a letter, a state is all its
/// letters; the first row of an actor is empty.
class shelf {
public:
  /// On the disk, behind a sync.
  void write(std::string_view rows);

  const keep::book& book() const { return book_; }
  keep::outline names() const;
  /// All of them, in their order.
  std::string events() const;
  /// Those that are in the newest state.
  std::string saved() const;
  /// How many are behind the state, and behind the first row of an actor.
  std::uint32_t last_events() const;
  /// As event_log::rows_behind.
  std::string behind(const std::vector<keep::row_name>& has,
                     std::uint64_t upto) const;
  /// What event_log::clean writes: a state of all that is known to be kept.
  /// Empty: there is one.
  std::string cleaned() const;

  void add_to(digester& d) const;

private:
  keep::book book_;
};

} // namespace troupe::model
