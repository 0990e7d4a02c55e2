#include <troupe/cluster/entity/format/index_values.hpp>

#include <bit>
#include <cmath>

#include <google/protobuf/descriptor.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/varint.hpp>

namespace troupe::entities {

namespace {

using field_type = google::protobuf::FieldDescriptor;

/// A field in protobuf's wire format.
struct encoded_field {
  enum form_type {
    varint,
    fixed64,
    delimited,
    group_begin,
    group_end,
    fixed32
  };

  bool read(std::string_view& in) {
    std::uint64_t tag = 0;
    if (!take_varint(in, tag))
      return false;
    id = tag >> 3;
    form = static_cast<form_type>(tag & 7);
    if (form == varint || form == delimited)
      return take_varint(in, bits)
             && (form == varint || take_bytes(in, bits, bytes));
    if (form != fixed32 && form != fixed64)
      return form < fixed32;
    if (!take_bytes(in, form == fixed32 ? 4 : 8, bytes))
      return false;
    bits = ordered_number<std::uint64_t>(
        std::string{bytes.rbegin(), bytes.rend()});
    return true;
  }

  std::uint64_t id = 0;
  form_type form = varint;
  std::uint64_t bits = 0;
  std::string_view bytes;
};

encoded_field::form_type form_of(std::uint32_t type) {
  switch (type) {
  case field_type::TYPE_STRING:
  case field_type::TYPE_BYTES:
    return encoded_field::delimited;
  case field_type::TYPE_DOUBLE:
  case field_type::TYPE_FIXED64:
  case field_type::TYPE_SFIXED64:
    return encoded_field::fixed64;
  case field_type::TYPE_FLOAT:
  case field_type::TYPE_FIXED32:
  case field_type::TYPE_SFIXED32:
    return encoded_field::fixed32;
  default:
    return encoded_field::varint;
  }
}

// As in protobuf's parser, the last occurrence counts.
void find_field(std::string_view message,
                const proto::ViewDefinition::Field& wanted, int level,
                encoded_field& found) {
  int groups = 0;
  for (encoded_field next; next.read(message);) {
    groups += (next.form == next.group_begin) - (next.form == next.group_end);
    if (groups != 0 || next.id != wanted.path(level))
      continue;
    bool is_leaf = level + 1 == wanted.path_size();
    if (is_leaf && next.form == form_of(wanted.type()))
      found = next;
    else if (!is_leaf && next.form == next.delimited)
      find_field(next.bytes, wanted, level + 1, found);
  }
}

void append_field(std::string& to, std::uint32_t type,
                  const encoded_field& value) {
  auto bits = value.bits;
  auto low_bits = static_cast<std::uint32_t>(bits);
  switch (type) {
  case field_type::TYPE_STRING:
  case field_type::TYPE_BYTES:
    return append_text(to, value.bytes);
  case field_type::TYPE_DOUBLE:
    return append_real(to, std::bit_cast<double>(bits));
  case field_type::TYPE_FLOAT:
    return append_real(to, std::bit_cast<float>(low_bits));
  case field_type::TYPE_BOOL:
    return append_unsigned(to, bits != 0);
  case field_type::TYPE_UINT32:
  case field_type::TYPE_FIXED32:
    return append_unsigned(to, low_bits);
  case field_type::TYPE_UINT64:
  case field_type::TYPE_FIXED64:
    return append_unsigned(to, bits);
  case field_type::TYPE_INT64:
  case field_type::TYPE_SFIXED64:
    return append_signed(to, static_cast<std::int64_t>(bits));
  case field_type::TYPE_SINT32:
    bits = low_bits;
    [[fallthrough]];
  case field_type::TYPE_SINT64:
    return append_signed(to,
                         static_cast<std::int64_t>(bits >> 1 ^ -(bits & 1)));
  default:
    return append_signed(to, static_cast<std::int32_t>(low_bits));
  }
}

// The number of significant bytes, and then these bytes.
void append_magnitude(std::string& to, std::uint64_t number, unsigned flip) {
  auto size = (static_cast<unsigned>(std::bit_width(number)) + 7) / 8;
  to += static_cast<char>((0x80 + size) ^ flip);
  while (size-- > 0)
    to += static_cast<char>(number >> 8 * size ^ flip);
}

} // namespace

void append_text_prefix(std::string& to, std::string_view prefix) {
  for (char byte : prefix) {
    to += byte;
    if (byte == '\0')
      to += '\xff';
  }
}

void append_text(std::string& to, std::string_view text) {
  append_text_prefix(to, text.substr(0, ordered_text_bytes));
  to += '\0';
  if (text.size() <= ordered_text_bytes)
    return to.push_back('\1');
  auto hash = XXH3_128bits(text.data(), text.size());
  to += '\2' + ordered_key(hash.high64) + ordered_key(hash.low64);
}

void append_unsigned(std::string& to, std::uint64_t number) {
  append_magnitude(to, number, 0);
}

void append_signed(std::string& to, std::int64_t number) {
  append_magnitude(to, number < 0 ? ~number : number, number < 0 ? 0xff : 0);
}

// Both zeros are equal, and NaN comes last.
void append_real(std::string& to, double number) {
  auto bits = std::isnan(number)
                  ? INT64_MAX
                  : std::bit_cast<std::int64_t>(number == 0 ? 0.0 : number);
  to += ordered_key(bits < 0 ? bits ^ INT64_MAX : bits);
}

void append_values(std::string& to, const proto::ViewDefinition& index,
                   std::string_view state) {
  for (auto& field : index.fields()) {
    encoded_field found;
    find_field(state, field, 0, found);
    if (found.id == 0)
      to += field.absent();
    else
      append_field(to, field.type(), found);
  }
}

} // namespace troupe::entities
