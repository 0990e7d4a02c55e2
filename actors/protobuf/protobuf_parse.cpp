#include <troupe/actors/protobuf/protobuf_parse.hpp>

#include <climits>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <troupe/actors/protobuf/protobuf_log.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

namespace pb = google::protobuf;
using wire = pb::internal::WireFormatLite;

const pb::FieldDescriptor* field_of(const pb::Message& msg, int number) {
  auto* own = msg.GetDescriptor()->FindFieldByNumber(number);
  return own ? own : msg.GetReflection()->FindKnownExtensionByNumber(number);
}

// Of the field whose tag was read last: what is behind its length, or between
// the two tags of a group. `in` reads `all`.
std::optional<std::string_view> take_value(pb::io::CodedInputStream& in,
                                           std::uint32_t tag,
                                           std::string_view all) {
  auto at = [&] { return static_cast<std::size_t>(in.CurrentPosition()); };
  if (wire::GetTagWireType(tag) == wire::WIRETYPE_START_GROUP) {
    auto begin = at();
    if (!wire::SkipField(&in, tag))
      return std::nullopt;
    auto end = at() - pb::io::CodedOutputStream::VarintSize32(tag);
    return all.substr(begin, end - begin);
  }
  int size = 0;
  if (!in.ReadVarintSizeAsInt(&size))
    return std::nullopt;
  auto begin = at();
  if (!in.Skip(size))
    return std::nullopt;
  return all.substr(begin, at() - begin);
}

// Strings and messages by reflection, which looks at no bytes; all other fields
// together by the parser of the type.
bool merge(std::string_view bytes, pb::Message& to, int depth) {
  if (depth > protobuf_depth_max)
    return false;
  auto* fields = to.GetReflection();
  std::string others;
  pb::io::CodedInputStream in{
      reinterpret_cast<const std::uint8_t*>(bytes.data()),
      static_cast<int>(bytes.size())};
  for (;;) {
    auto begin = static_cast<std::size_t>(in.CurrentPosition());
    auto tag = in.ReadTag();
    if (tag == 0)
      break;
    auto* field = field_of(to, wire::GetTagFieldNumber(tag));
    auto type = field ? field->type() : pb::FieldDescriptor::TYPE_BYTES;
    bool is_string = type == pb::FieldDescriptor::TYPE_STRING;
    bool known = is_string || (field && field->message_type());
    if (!known
        || wire::GetTagWireType(tag)
               != wire::WireTypeForFieldType(
                   static_cast<wire::FieldType>(type))) {
      if (!wire::SkipField(&in, tag))
        return false;
      auto end = static_cast<std::size_t>(in.CurrentPosition());
      others += bytes.substr(begin, end - begin);
      continue;
    }
    auto value = take_value(in, tag, bytes);
    if (!value)
      return false;
    if (is_string) {
      if (field->is_repeated())
        fields->AddString(&to, field, std::string{*value});
      else
        fields->SetString(&to, field, std::string{*value});
    } else {
      auto* inner = field->is_repeated() ? fields->AddMessage(&to, field)
                                         : fields->MutableMessage(&to, field);
      if (!merge(*value, *inner, depth + 1))
        return false;
    }
  }
  if (!in.ConsumedEntireMessage())
    return false;
  pb::io::CodedInputStream rest{
      reinterpret_cast<const std::uint8_t*>(others.data()),
      static_cast<int>(others.size())};
  return others.empty()
         || (to.MergePartialFromCodedStream(&rest)
             && rest.ConsumedEntireMessage());
}

// It has more levels, or a group or an extension, which may have any number.
bool may_be_deeper(std::string_view bytes, const pb::Descriptor& type,
                   std::size_t levels) {
  if (bytes.size() < 2 * levels) // each takes two bytes
    return false;
  if (levels == 0)
    return true;
  pb::io::CodedInputStream in{
      reinterpret_cast<const std::uint8_t*>(bytes.data()),
      static_cast<int>(bytes.size())};
  for (auto tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    auto* field = type.FindFieldByNumber(wire::GetTagFieldNumber(tag));
    if (!field || field->type() == pb::FieldDescriptor::TYPE_GROUP)
      return true;
    if (!field->message_type()) {
      if (!wire::SkipField(&in, tag))
        return true;
      continue;
    }
    auto inner = take_value(in, tag, bytes);
    if (!inner || may_be_deeper(*inner, *field->message_type(), levels - 1))
      return true;
  }
  return false;
}

// An extension may have any type. `known` is true for the types on the path.
bool is_recursive(const pb::Descriptor& type,
                  std::unordered_map<const pb::Descriptor*, bool>& known) {
  if (auto [found, is_new] = known.emplace(&type, true); !is_new)
    return found->second;
  bool recurs = type.extension_range_count() > 0;
  for (int i = 0; i < type.field_count() && !recurs; ++i)
    if (auto* inner = type.field(i)->message_type())
      recurs = is_recursive(*inner, known);
  return known[&type] = recurs;
}

} // namespace

bool is_too_deep(const pb::Message& message) {
  thread_local std::unordered_map<const pb::Descriptor*, bool> known;
  return is_recursive(*message.GetDescriptor(), known)
         && is_too_deep(message.SerializePartialAsString(), message);
}

bool is_too_deep(std::string_view bytes, const pb::Message& of) {
  constexpr std::size_t always_read = 100; // by protobuf's own parser
  return bytes.size() >= 2 * always_read
         && may_be_deeper(bytes, *of.GetDescriptor(), always_read)
         && !parse_protobuf(bytes, *std::unique_ptr<pb::Message>{of.New()});
}

TROUPE_IN_PLACE bool parse_protobuf(std::string_view bytes, pb::Message& to) {
  if (bytes.size() > INT_MAX)
    return false;
  const utf8_tolerance lenient;
  if (to.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return true;
  to.Clear();
  return merge(bytes, to, 1);
}

} // namespace troupe
