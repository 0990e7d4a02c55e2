#include <troupe/runtime/postgres/row_text.hpp>

#include <memory>

#include <google/protobuf/util/json_util.h>

#include <troupe/actors/json/simple_json.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/entity/mirrors.hpp>

namespace troupe::postgres {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr std::string_view hex_prefix = "\\x";

bool needs_hex(std::string_view text) {
  bool looks_like_hex =
      text.starts_with(hex_prefix) && text.size() % 2 == 0
      && text.find_first_not_of("0123456789abcdef", hex_prefix.size())
             == text.npos;
  return looks_like_hex || text.contains('\0') || !is_valid_utf8(text);
}

// Visits each string and nested message while `visit` returns true. The index
// is -1 for a field that is not repeated.
bool all_values(const Message& in, auto visit) {
  auto& fields = *in.GetReflection();
  auto& type = *in.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    auto& field = *type.field(i);
    if (!field.message_type() && field.type() != FieldDescriptor::TYPE_STRING)
      continue;
    if (!field.is_repeated() && fields.HasField(in, &field)
        && !visit(field, -1))
      return false;
    for (int index = 0;
         field.is_repeated() && index < fields.FieldSize(in, &field); ++index)
      if (!visit(field, index))
        return false;
  }
  return true;
}

const std::string& string_at(const Message& in, const FieldDescriptor& field,
                             int index, std::string& scratch) {
  auto& fields = *in.GetReflection();
  return index < 0
             ? fields.GetStringReference(in, &field, &scratch)
             : fields.GetRepeatedStringReference(in, &field, index, &scratch);
}

bool has_only_plain_strings(const Message& in) {
  auto& fields = *in.GetReflection();
  std::string scratch;
  return all_values(in, [&](auto& field, int index) {
    if (!field.message_type())
      return !needs_hex(string_at(in, field, index, scratch));
    return has_only_plain_strings(
        index < 0 ? fields.GetMessage(in, &field)
                  : fields.GetRepeatedMessage(in, &field, index));
  });
}

void convert_strings(Message& in) {
  auto& fields = *in.GetReflection();
  std::string scratch;
  all_values(in, [&](auto& field, int index) {
    if (field.message_type())
      convert_strings(index < 0
                          ? *fields.MutableMessage(&in, &field)
                          : *fields.MutableRepeatedMessage(&in, &field, index));
    else if (auto text = stored_text(string_at(in, field, index, scratch));
             index < 0)
      fields.SetString(&in, &field, text);
    else
      fields.SetRepeatedString(&in, &field, index, text);
    return true;
  });
}

void append_number(std::string& to, std::int32_t number) {
  for (int shift = 24; shift >= 0; shift -= 8)
    to += static_cast<char>(static_cast<std::uint32_t>(number) >> shift);
}

} // namespace

std::string stored_text(std::string_view bytes) {
  return needs_hex(bytes) ? std::string{hex_prefix} + to_hex(bytes)
                          : std::string{bytes};
}

std::string stored_json(const Message& state) {
  if (std::string json; write_simple_json(state, json, json_defaults::omitted))
    return json;
  std::unique_ptr<Message> copy;
  if (!has_only_plain_strings(state)) {
    copy.reset(state.New());
    copy->CopyFrom(state);
    convert_strings(*copy);
  }
  std::string json;
  if (auto status = google::protobuf::util::MessageToJsonString(
          copy ? *copy : state, &json);
      !status.ok())
    throw row_refused{"the state has no JSON form: " + status.ToString()};
  return json;
}

void text_array::add(std::string_view text) {
  ++count_;
  append_number(elements_, static_cast<std::int32_t>(text.size()));
  elements_ += text;
}

void text_array::add_null() {
  ++count_;
  append_number(elements_, -1);
}

std::string text_array::bytes() const {
  constexpr std::int32_t dimensions = 1, has_nulls = 1, text_type = 25,
                         first_index = 1;
  std::string out;
  for (auto number : {dimensions, has_nulls, text_type, count_, first_index})
    append_number(out, number);
  return out + elements_;
}

} // namespace troupe::postgres
