#pragma once

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// Describes one map that has entries.
struct map_summary {
  key_kind keys{};
  std::string value_type{};
  std::uint64_t size = 0;
  std::uint64_t key_bytes = 0;
  /// No key is less. A map used as a queue never rereads its erased entries.
  std::string floor{};
};

/// The stored maps of an entity, by name.
text_map<map_summary> maps_of(store& data, std::string_view entity);

/// Buffers one handler's changes to the maps of its entity.
class map_changes final : public map_access {
public:
  /// Adds the size of each new entry to `output_bytes`.
  map_changes(store& data, std::string_view entity, std::size_t& output_bytes)
      : data_(data),
        entity_(entity),
        output_bytes_(output_bytes),
        summaries_(maps_of(data, entity)) {}

  std::size_t size(const map_type& map) override {
    return summary_of(map).size;
  }
  record_value get(const map_type& map, std::string_view key) override;
  entries range(const map_type& map, const map_range& keys,
                std::size_t count_max) override;
  void put(const map_type& map, std::string_view key,
           std::optional<std::string> value) override;
  void clear(const map_type& map) override {
    clear_named(std::string{map.name});
  }
  void clear_all();

  bool grows() const { return grows_; }
  /// Throws `handler_refusal` if the entity would exceed a limit.
  void check_limits() const;
  /// Returns whether it has changed maps that still have entries.
  bool commit();
  /// For `change_set::save` and `load`.
  void save(std::string& out) const;
  void load(std::string_view saved);

private:
  map_summary& summary_of(const map_type& map);
  std::string prefix_of(std::string_view name) const {
    return joined_fields(entity_, name);
  }
  std::string encode_summaries() const;
  void clear_named(const std::string& name);

  store& data_;
  std::string_view entity_;
  std::size_t& output_bytes_;
  text_map<map_summary> summaries_;
  text_map<std::optional<std::string>> changes_; // by stored key; none: erased
  bool grows_ = false;
};

} // namespace troupe::entities
