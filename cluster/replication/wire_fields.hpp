#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/cluster/varint.hpp>

/// Protobuf fields without copies and without the limit of 2 GiB.
namespace troupe::replication {

struct wire_field {
  std::uint64_t id = 0;
  std::uint64_t number = 0; // of a varint
  std::string_view bytes{};
};

/// Returns false at the end, or if the next field is malformed.
inline bool take_field(std::string_view& message, wire_field& field) {
  auto rest = message;
  std::uint64_t tag = 0;
  if (!take_varint(rest, tag) || tag == 0)
    return false;
  field = {tag / 8};
  auto type = tag % 8;
  std::string_view fixed; // only a later release can have added such a field
  bool is_whole = type == 0   ? take_varint(rest, field.number)
                  : type == 2 ? take_text(rest, field.bytes)
                  : type == 1 ? take_bytes(rest, 8, fixed)
                              : type == 5 && take_bytes(rest, 4, fixed);
  if (is_whole)
    message = rest;
  return is_whole;
}

/// Turns arbitrary pieces of a message into runs of whole fields.
class field_buffer {
public:
  std::string add(std::string_view piece) {
    std::string_view rest = bytes_ += piece;
    for (wire_field field; take_field(rest, field);)
      continue;
    auto whole_bytes = bytes_.size() - rest.size();
    if (whole_bytes == 0)
      return {};
    auto fields = std::exchange(bytes_, std::string{rest});
    fields.resize(whole_bytes);
    return fields;
  }
  bool empty() const { return bytes_.empty(); }

private:
  std::string bytes_;
};

inline void put_number_field(std::string& to, std::uint64_t id,
                             std::uint64_t number) {
  put_varint(id * 8, to);
  put_varint(number, to);
}

/// The field's bytes must follow.
inline void begin_bytes_field(std::string& to, std::uint64_t id,
                              std::uint64_t size) {
  put_varint(id * 8 + 2, to);
  put_varint(size, to);
}

} // namespace troupe::replication
