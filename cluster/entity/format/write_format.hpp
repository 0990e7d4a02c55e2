#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/fields.hpp>
#include <troupe/cluster/entity/format/tables.hpp>

/// The stored format of entities. A list is the bytes "TE", a version, and then
/// writes: (table, key, value) or (table in lower case, key). No write depends
/// on the value that it replaces, so a list may be applied twice. A put that
/// creates its record may have the table's letter without `letter_bit`.
namespace troupe::entities {

inline constexpr std::string_view list_header = "TE\1";
inline constexpr std::uint8_t deletion_bit = 'a' - 'A';
inline constexpr std::uint8_t letter_bit = 0x40;

/// None: the record does not exist, or is to be deleted.
using record_value = std::optional<std::string_view>;

struct written_value : record_value {
  bool is_new = false; // the record certainly did not exist
};

struct malformed_data : std::runtime_error {
  using runtime_error::runtime_error;
  malformed_data() : runtime_error("the stored entity data is malformed") {}
};

/// Takes fields of stored data. Further fields may follow.
template <class... Ts>
void read_fields(std::string_view& in, Ts&... xs) {
  if (!take_fields(in, xs...))
    throw malformed_data{};
}

/// Takes fields that earlier releases did not write. If absent, they are zero.
template <class... Ts>
void read_added_fields(std::string_view& in, Ts&... xs) {
  if (in.empty())
    ((xs = {}), ...);
  else
    read_fields(in, xs...);
}

/// Takes the optional last field of a message.
inline trace_context read_trace(std::string_view& in) {
  std::string_view packed;
  if (!in.empty())
    read_fields(in, packed);
  return trace_context::unpack(packed);
}

/// Calls `use(table, key, written_value)`. Throws `malformed_data`.
template <class F>
void each_write(std::string_view list, F use) {
  if (!list.starts_with(list_header))
    throw malformed_data{
        "the stored data is not in this release's entity format: it was "
        "written by a partition actor or by a newer release"};
  list.remove_prefix(list_header.size());
  while (!list.empty()) {
    std::uint8_t letter = 0;
    std::string_view key;
    written_value value;
    read_fields(list, letter, key);
    value.is_new = (letter & letter_bit) == 0;
    if ((letter & deletion_bit) == 0)
      read_fields(list, value.emplace());
    use(static_cast<table>((letter & ~deletion_bit) | letter_bit), key, value);
  }
}

} // namespace troupe::entities
