#pragma once

#include <array>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

/// An index, mirror or migration of one partition.
struct view {
  std::string id;
  proto::StoredView stored;

  // These are not stored.
  bool is_declared = false; // by the owner's program
  std::string error;        // of the latest attempt of a mirror or migration
  std::uint64_t sent_version = 0; // of this owner's latest batch
  /// Since when the checks of an idle mirror's destination fail.
  std::optional<wall_time> unchecked_since;
  /// The keys in a mirror's batch that have not changed since it was made.
  std::set<std::string, std::less<>> unchanged;
  /// The errors of the keys that have just failed alone, and not changed since.
  /// One is empty if an outage or an accident may have caused it.
  text_map<std::string> doubtful;
  /// For the first two lanes. False: a sweep has found it empty.
  std::array<bool, 2> may_have_keys{true, true};

  const std::string& name() const { return stored.definition().name(); }
  auto kind() const { return stored.definition().kind(); }
  bool is_index() const { return kind() == proto::ViewDefinition::KIND_INDEX; }
  bool is_mirror() const {
    return kind() == proto::ViewDefinition::KIND_MIRROR;
  }
  bool is_migration() const { return !is_index() && !is_mirror(); }
  bool is_building() const { return stored.phase() == stored.PHASE_BUILDING; }
  bool is_complete() const { return stored.phase() == stored.PHASE_COMPLETE; }
  bool is_outside_pass(std::string_view key) const {
    return key < stored.position()
           || (!stored.end().empty() && key >= stored.end());
  }
  bool is_dropping() const { return stored.phase() == stored.PHASE_DROPPING; }
};

/// The time keeps a mirror's versions rising after a restore, too. [INV-VIEW-6]
std::uint64_t next_version(const view& mirror, wall_time now);

/// The views of one partition, with their entries and marks. Definitions and
/// counts are records of `table::meta`. Without views, nothing is stored.
///
/// Invariants: [INV-VIEW-1..2] in ../README.md.
class view_table {
public:
  explicit view_table(table_set& tables);

  /// By id.
  text_map<view>& all() { return views_; }
  view& add(const proto::ViewDefinition& definition);
  /// Begins a phase, with its pass if it has one.
  void enter(view& one, proto::StoredView::Phase phase);
  /// Follows each other change of `stored`.
  void save(const view& one);
  void remove(const view& one);

  /// Precedes each change of a state.
  void changed(std::string_view key, record_value before, record_value after) {
    if (!maintained_.empty() && before != after)
      update(key, before, after);
  }
  void add_entry(const view& index, std::string_view key,
                 std::string_view state);
  /// The key is to be sent again.
  void mark_changed(view& mirror, std::string_view key);
  record_value find_mark(const view& mirror, mark_lane lane,
                         std::string_view key);
  /// Without a value, erases the mark. Returns whether there was one.
  bool set_mark(view& mirror, mark_lane lane, std::string_view key,
                record_value value);
  /// Visits keys and values, from this record on, while `visit` returns true.
  void each_mark(const view& mirror, mark_lane lane, std::string_view from,
                 const record_visitor& visit);
  /// The entries of an index, or the marks that count as a mirror's lag.
  std::uint64_t count_of(const view& one) const { return count_at(one.id); }
  /// For the other two lanes.
  std::uint64_t count_of(const view& mirror, mark_lane lane) const {
    return count_at(mirror.id + static_cast<char>(lane));
  }

  /// The value of the `restored_key`, if the mirrors have not seen it yet.
  const std::optional<std::string>& restored() const { return restored_; }
  void forget_restore();
  /// Its destination differs, whatever a reload has sent so far.
  void mark_stale(view& mirror);

  // -- the records in `table::meta` -------------------------------------------

  static bool has_key(std::string_view meta_key) {
    return meta_key.starts_with("view");
  }
  void apply(std::string_view key, record_value value);
  void write_changes();
  void write_all(write_list& to) const;
  /// The child of a split counts its own records and visits.
  void write_for_child(write_list& to) const;

  paged_table& records;
  wall_time now{};

private:
  void update(std::string_view key, record_value before, record_value after);
  void update_index(const view& index, std::string_view key,
                    record_value before, record_value after);
  void list_maintained();
  std::uint64_t count_at(std::string_view prefix) const;
  std::string encode_counts() const;

  table_context& context_;
  text_map<view> views_;
  std::vector<view*> maintained_;
  std::set<std::string> unsaved_;  // ids
  text_map<std::uint64_t> counts_; // by id, and by lane if they have a value
  std::optional<std::string> restored_;
  std::string logged_counts_;
  std::string old_key_, new_key_; // reused buffers
};

} // namespace troupe::entities
