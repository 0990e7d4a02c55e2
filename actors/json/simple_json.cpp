#include <troupe/actors/json/simple_json.hpp>

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <google/protobuf/descriptor.h>

namespace troupe {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

constexpr int simple_depth_max = 16;

// Well-known types have JSON forms of their own.
bool is_simple_type(const google::protobuf::Descriptor& type, int depth) {
  return depth < simple_depth_max && type.field_count() <= 64
         && type.oneof_decl_count() == 0 && type.extension_range_count() == 0
         && !type.file()->name().starts_with("google/protobuf/");
}

class simple_reader {
public:
  explicit simple_reader(std::string_view text) : rest_(text) {}

  bool read_message(Message& to, int depth) {
    auto& type = *to.GetDescriptor();
    if (!is_simple_type(type, depth) || !take('{'))
      return false;
    std::uint64_t seen = 0;
    for (bool is_first = true; !take('}'); is_first = false) {
      if (!is_first && !take(','))
        return false;
      std::string_view name;
      auto* field =
          take_text(name) && take(':') ? find_field(type, name) : nullptr;
      auto bit = field ? std::uint64_t{1} << field->index() : 0;
      if (!field || (seen & bit) != 0 || !read_field(to, *field, depth))
        return false;
      seen |= bit;
    }
    return true;
  }

  bool is_at_end() {
    skip_space();
    return rest_.empty();
  }

  std::optional<simple_envelope> read_envelope() {
    simple_envelope out;
    std::string_view first, second;
    if (!take('{') || !take_text(first) || !take(':') || !take_text(out.type)
        || !take(',') || !take_text(second) || !take(':') || first != "type"
        || second != "message")
      return std::nullopt;
    auto end = rest_.find_last_not_of(" \t\r\n");
    if (end == std::string_view::npos || rest_[end] != '}')
      return std::nullopt;
    out.message = rest_.substr(0, end);
    return out;
  }

private:
  static const FieldDescriptor*
  find_field(const google::protobuf::Descriptor& type, std::string_view name) {
    for (int i = 0; i < type.field_count(); ++i)
      if (type.field(i)->json_name() == name || type.field(i)->name() == name)
        return type.field(i);
    return nullptr;
  }

  bool take(char expected) {
    skip_space();
    bool is_next = rest_.starts_with(expected);
    rest_.remove_prefix(is_next ? 1 : 0);
    return is_next;
  }
  void skip_space() {
    rest_.remove_prefix(
        std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
  }
  bool take_text(std::string_view& text) {
    if (!take('"'))
      return false;
    text = rest_.substr(0, rest_.find('"'));
    rest_.remove_prefix(text.size());
    return is_plain_text(text) && take('"');
  }
  std::string_view take_word() {
    skip_space();
    auto word = rest_.substr(0, rest_.find_first_of(",]} \t\r\n"));
    rest_.remove_prefix(word.size());
    return word;
  }

  bool read_field(Message& to, const FieldDescriptor& field, int depth) {
    if (!field.is_repeated())
      return read_value(to, field, depth);
    if (field.is_map() || !take('['))
      return false;
    for (bool is_first = true; !take(']'); is_first = false)
      if ((!is_first && !take(',')) || !read_value(to, field, depth))
        return false;
    return true;
  }

  template <class T, class Setter>
  bool read_integer(Message& to, const FieldDescriptor& field, Setter set,
                    Setter add) {
    auto word = take_word();
    if (word.size() > 2 && word.front() == '"' && word.back() == '"')
      word = word.substr(1, word.size() - 2);
    if (auto digits = word.substr(word.starts_with('-') ? 1 : 0);
        digits.size() > 1 && digits[0] == '0')
      return false;
    T value{};
    auto [end, error] =
        std::from_chars(word.data(), word.data() + word.size(), value);
    if (error != std::errc{} || end != word.data() + word.size())
      return false;
    (to.GetReflection()->*(field.is_repeated() ? add : set))(&to, &field,
                                                             value);
    return true;
  }

  bool read_value(Message& to, const FieldDescriptor& field, int depth) {
    auto& fields = *to.GetReflection();
    bool adds = field.is_repeated();
    std::string_view text;
    switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return read_integer<std::int32_t>(to, field, &Reflection::SetInt32,
                                        &Reflection::AddInt32);
    case FieldDescriptor::CPPTYPE_UINT32:
      return read_integer<std::uint32_t>(to, field, &Reflection::SetUInt32,
                                         &Reflection::AddUInt32);
    case FieldDescriptor::CPPTYPE_INT64:
      return read_integer<std::int64_t>(to, field, &Reflection::SetInt64,
                                        &Reflection::AddInt64);
    case FieldDescriptor::CPPTYPE_UINT64:
      return read_integer<std::uint64_t>(to, field, &Reflection::SetUInt64,
                                         &Reflection::AddUInt64);
    case FieldDescriptor::CPPTYPE_BOOL:
      text = take_word();
      adds ? fields.AddBool(&to, &field, text == "true")
           : fields.SetBool(&to, &field, text == "true");
      return text == "true" || text == "false";
    case FieldDescriptor::CPPTYPE_STRING:
      if (field.type() != FieldDescriptor::TYPE_STRING || !take_text(text))
        return false;
      adds ? fields.AddString(&to, &field, std::string{text})
           : fields.SetString(&to, &field, std::string{text});
      return true;
    case FieldDescriptor::CPPTYPE_ENUM: {
      auto* value = take_text(text)
                        ? field.enum_type()->FindValueByName(std::string{text})
                        : nullptr;
      if (value)
        adds ? fields.AddEnum(&to, &field, value)
             : fields.SetEnum(&to, &field, value);
      return value != nullptr;
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return field.type() == FieldDescriptor::TYPE_MESSAGE
             && read_message(adds ? *fields.AddMessage(&to, &field)
                                  : *fields.MutableMessage(&to, &field),
                             depth + 1);
    default:
      return false;
    }
  }

  std::string_view rest_;
};

class simple_writer {
public:
  simple_writer(std::string& out, json_defaults defaults)
      : out_(out), defaults_(defaults) {}

  bool write_message(const Message& from, int depth) {
    auto& type = *from.GetDescriptor();
    auto& fields = *from.GetReflection();
    if (!is_simple_type(type, depth) || !fields.GetUnknownFields(from).empty())
      return false;
    out_ += '{';
    for (int i = 0; i < type.field_count(); ++i) {
      auto& field = *type.field(i);
      bool writes_defaults = defaults_ == json_defaults::written;
      if (field.is_required()
          || (writes_defaults && field.has_presence() && !field.message_type()))
        return false;
      if ((!writes_defaults || field.has_presence())
          && field.type() != FieldDescriptor::TYPE_GROUP
          && (field.is_repeated() ? fields.FieldSize(from, &field) == 0
                                  : !fields.HasField(from, &field)))
        continue;
      if (field.is_map() || field.type() == FieldDescriptor::TYPE_GROUP)
        return false;
      separate();
      if (!write_text(field.json_name()) || !write_field(from, field, depth))
        return false;
    }
    out_ += '}';
    return true;
  }

private:
  void separate() {
    if (out_.back() != '{' && out_.back() != '[')
      out_ += ',';
  }
  bool write_word(std::string_view word) {
    out_ += word;
    return true;
  }
  bool write_text(std::string_view text) {
    out_.append(1, '"').append(text).append(1, '"');
    return is_plain_text(text);
  }

  bool write_field(const Message& from, const FieldDescriptor& field,
                   int depth) {
    out_ += ':';
    if (!field.is_repeated())
      return write_value(from, field, -1, depth);
    out_ += '[';
    for (int i = 0; i < from.GetReflection()->FieldSize(from, &field); ++i)
      if (separate(); !write_value(from, field, i, depth))
        return false;
    return write_word("]");
  }

  bool write_value(const Message& from, const FieldDescriptor& field, int index,
                   int depth) {
    auto get = [&](auto single, auto repeated) -> decltype(auto) {
      auto& fields = *from.GetReflection();
      return index < 0 ? (fields.*single)(from, &field)
                       : (fields.*repeated)(from, &field, index);
    };
    switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return write_word(std::to_string(
          get(&Reflection::GetInt32, &Reflection::GetRepeatedInt32)));
    case FieldDescriptor::CPPTYPE_UINT32:
      return write_word(std::to_string(
          get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32)));
    case FieldDescriptor::CPPTYPE_INT64:
      return write_text(std::to_string(
          get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64)));
    case FieldDescriptor::CPPTYPE_UINT64:
      return write_text(std::to_string(
          get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64)));
    case FieldDescriptor::CPPTYPE_BOOL:
      return write_word(get(&Reflection::GetBool, &Reflection::GetRepeatedBool)
                            ? "true"
                            : "false");
    case FieldDescriptor::CPPTYPE_STRING: {
      auto text = get(&Reflection::GetString, &Reflection::GetRepeatedString);
      return (field.type() == FieldDescriptor::TYPE_STRING || text.empty())
             && write_text(text);
    }
    case FieldDescriptor::CPPTYPE_ENUM: {
      auto* value = field.enum_type()->FindValueByNumber(
          get(&Reflection::GetEnumValue, &Reflection::GetRepeatedEnumValue));
      return value
             && field.enum_type()->full_name() != "google.protobuf.NullValue"
             && write_text(value->name());
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return write_message(
          index < 0
              ? from.GetReflection()->GetMessage(from, &field)
              : from.GetReflection()->GetRepeatedMessage(from, &field, index),
          depth + 1);
    default:
      return false;
    }
  }

  std::string& out_;
  json_defaults defaults_;
};

} // namespace

// Protobuf also escapes < and >.
bool is_plain_text(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char x) {
    return x >= ' ' && x <= '~' && x != '"' && x != '\\' && x != '<'
           && x != '>';
  });
}

bool read_simple_json(std::string_view text, Message& to) {
  simple_reader in{text};
  return in.read_message(to, 0) && in.is_at_end();
}

std::optional<simple_envelope> read_simple_envelope(std::string_view text) {
  return simple_reader{text}.read_envelope();
}

bool write_simple_json(const Message& message, std::string& to,
                       json_defaults defaults) {
  return simple_writer{to, defaults}.write_message(message, 0);
}

} // namespace troupe
