#pragma once

#include <map>
#include <string>

#include <troupe/cluster/entity/objects/object_keeper.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

/// Exports and imports the saved forms of objects. One that exceeds a record
/// travels in pieces.
class object_transfers {
public:
  using time = std::chrono::nanoseconds;

  /// Where an export is within one object. `id` is 0 at first.
  struct position {
    std::string key;
    std::uint64_t id = 0;
    std::uint64_t offset = 0;
  };
  struct next_record {
    /// None while the saved form is being made, or if the entity has none.
    std::optional<proto::EntityRecord> record{};
    std::optional<position> next{}; // none: the object is complete
  };

  object_transfers(store& data, object_table& table, object_keeper& keeper,
                   const time& now)
      : data_(data), table_(table), keeper_(keeper), now_(now) {}

  /// Begins an ownership, whose ids differ from those of all others.
  void start(std::uint64_t first_id);

  /// The saved form, if it is made quickly and fits a record.
  or_failure<std::optional<std::string>> small_form(std::string_view key,
                                                    std::size_t cost_max);
  /// All pieces come from one state of the object. If that is no longer known,
  /// they begin again.
  or_failure<next_record> read(position at);
  /// Drops the saved forms that nobody has read for a while.
  void expire();
  bool has_exports() const { return !exports_.empty(); }

  /// Stores a state or a piece. Each may be repeated.
  failure import_record(std::string_view key,
                        const proto::EntityRecord& record);

private:
  struct saved_form {
    std::string bytes;
    std::uint64_t checksum = 0;
  };
  struct export_state {
    std::string key;
    time used_at{};
    std::optional<or_failure<saved_form>> form{}; // none: it is being made
  };

  std::uint64_t begin_export(const std::string& key);
  failure import_piece(std::string_view key, const proto::EntityRecord& record);

  store& data_;
  object_table& table_;
  object_keeper& keeper_;
  const time& now_;
  std::map<std::uint64_t, export_state> exports_;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::entities
