#pragma once

#include <map>
#include <optional>
#include <string>

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/store/store.hpp>
#include <troupe/cluster/entity/store/stored_object.hpp>

namespace troupe::entities {

/// Writes the records of one partition's objects, and erases obsolete ones. It
/// runs none of the users' code.
///
/// Invariants: [INV-OBJECT-2], [INV-OBJECT-3] in ../README.md.
class object_table {
public:
  explicit object_table(store& data)
      : records(data.paged(table::objects)), data_(data) {
    records.keep_markers();
  }

  /// Begins an ownership.
  void start();

  object_head head_of(std::string_view key);
  stored_object read(std::string_view key) {
    return {key, head_of(key), records};
  }

  // -- changes ----------------------------------------------------------------

  /// Adds an `event_list`, which may be empty.
  void append(std::string_view key, std::string_view events,
              std::uint64_t cost);
  /// Replaces the snapshot and all events.
  void replace(std::string_view key, std::string_view snapshot);
  void erase(std::string_view key);

  /// These two replace the snapshot in several steps. The pages count only once
  /// a head names them, and until then need a `pin` or a chore that names them.
  void add_pages(std::string_view key, std::uint64_t number,
                 std::uint64_t offset, std::string_view bytes);
  void switch_to(std::string_view key, const object_head& next);

  // -- obsolete records -------------------------------------------------------

  /// Keeps the pages with this number, and all later events, until `unpin`.
  void pin(std::string_view key, std::uint64_t number) {
    pins_.emplace(key, number);
  }
  void unpin(std::string_view key, std::uint64_t number);

  object_chore chore_of(std::string_view key) {
    return object_chore::from(chores_.find(key).value_or(""));
  }
  void set_chore(std::string_view key, const object_chore& chore);
  /// The entity may have obsolete records.
  void add_chore(std::string_view key);

  /// Records of an erased object may be left, and will be gone soon.
  bool is_erasing();
  /// When `sweep` has work.
  std::optional<uptime> sweep_time() const { return sweep_at_; }
  /// Erases one page of obsolete records.
  void sweep(key_range own);

  paged_table& records;

private:
  void put_head(std::string_view key, const object_head& head);
  void clean_up(std::string_view key, const object_head& before);
  bool erase_obsolete(std::string_view key);
  void sweep_soon() { sweep_at_ = next_pass_at_ = uptime{}; }

  store& data_;
  paged_table& chores_ = data_.paged(table::chores);
  std::multimap<std::string, std::uint64_t, std::less<>> pins_;
  std::optional<uptime> sweep_at_;
  std::optional<uptime> next_pass_at_;    // as far as this pass has seen
  std::optional<std::string> sweep_from_; // none between passes
};

} // namespace troupe::entities
