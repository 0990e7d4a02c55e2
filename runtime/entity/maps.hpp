#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/runtime/entity/codec.hpp>

namespace troupe {

namespace entities {

constexpr unsigned if_constant(unsigned line) {
  return std::is_constant_evaluated() ? line : 0;
}

map_access& open_map(turn& current, const auto& map) {
  if (map.line != 0)
    current.note_map(map.name, map.line);
  return current.maps();
}

} // namespace entities

/// Declares an ordered map that each entity of a class has beside its state.
/// A change logs only the entries that it touches.
///
///     static constexpr troupe::map_of<int, Seat> seats{"seats"};
///     ...
///     if (!state(seats).contains(17))
///       edit(seats).put(17, seat);
template <class Key, class Value>
struct map_of {
  static_assert(std::same_as<Key, std::string> || std::integral<Key>,
                "the key of a map must be a std::string or an integer");
  static_assert(entities::protobuf_message<Value>,
                "the value of a map must be a protobuf message");
  std::string_view name; // it is stored, so it must not change
  /// Tells two constants with the same name apart.
  unsigned line = entities::if_constant(__builtin_LINE());
};

/// Reads the entries of a map in order: all, or those with one prefix.
template <class Key, class Value>
class map_slice {
public:
  using entries = std::vector<std::pair<Key, Value>>;

  map_slice(entities::map_access& access, map_of<Key, Value> map,
            std::string prefix = {})
      : access_(access),
        type_{map.name, kind, entities::name_of<Value>()},
        prefix_(std::move(prefix)) {}

  /// Up to `count` entries in ascending order, from the least key.
  entries first(std::size_t count) const { return read({}, count); }
  /// The same, from the least key that is not less than `from`.
  entries range(const Key& from, std::size_t count) const {
    return read({encode_key(from)}, count);
  }
  /// Up to `count` entries in descending order, from the greatest key.
  entries last(std::size_t count) const {
    return read({.descends = true}, count);
  }
  /// The same, from the greatest key that is less than `key`.
  entries before(const Key& key, std::size_t count) const {
    auto until = encode_key(key);
    return until.empty() ? entries{} : read({{}, until, true}, count);
  }

protected:
  static std::string encode_key(const Key& key) {
    if constexpr (std::integral<Key>)
      return entities::ordered_key(key);
    else
      return key;
  }

  static Value decode_value(std::string_view bytes) {
    Value value;
    entities::decode(bytes, value);
    return value;
  }

  entities::map_access& access_;
  entities::map_type type_;

private:
  static constexpr auto kind = !std::integral<Key> ? entities::key_kind::text
                               : std::signed_integral<Key>
                                   ? entities::key_kind::signed_number
                                   : entities::key_kind::unsigned_number;

  entries read(entities::map_range keys, std::size_t count) const {
    keys.from = std::max(keys.from, prefix_);
    if (auto end = entities::prefix_end(prefix_);
        keys.until.empty() || (!end.empty() && end < keys.until))
      keys.until = end;
    entries found;
    for (auto& [key, bytes] : access_.range(type_, keys, count))
      if constexpr (std::integral<Key>)
        found.emplace_back(entities::ordered_number<Key>(key),
                           decode_value(bytes));
      else
        found.emplace_back(std::move(key), decode_value(bytes));
    return found;
  }

  std::string prefix_;
};

/// Reads a map, including the handler's own changes. Valid in that handler.
template <class Key, class Value>
class map_reader : public map_slice<Key, Value> {
public:
  map_reader(entities::map_access& access, map_of<Key, Value> map)
      : map_slice<Key, Value>(access, map) {}

  std::size_t size() const { return this->access_.size(this->type_); }
  bool contains(const Key& key) const {
    return this->access_.get(this->type_, this->encode_key(key)).has_value();
  }
  /// Returns a copy. It is const, because only `put` changes the map.
  std::optional<const Value> get(const Key& key) const {
    auto bytes = this->access_.get(this->type_, this->encode_key(key));
    if (!bytes)
      return std::nullopt;
    return this->decode_value(*bytes);
  }
  map_slice<Key, Value> with_prefix(std::string_view prefix) const {
    static_assert(std::same_as<Key, std::string>,
                  "only a map with string keys has prefixes");
    return {this->access_, {this->type_.name}, std::string{prefix}};
  }
};

/// Changes a map. The changes commit with the handler, or not at all.
template <class Key, class Value>
class map_editor : public map_reader<Key, Value> {
public:
  using map_reader<Key, Value>::map_reader;

  void put(const Key& key, const Value& value) {
    this->access_.put(this->type_, this->encode_key(key),
                      entities::encode(value));
  }
  void erase(const Key& key) {
    this->access_.put(this->type_, this->encode_key(key), std::nullopt);
  }
  void clear() { this->access_.clear(this->type_); }
};

} // namespace troupe
