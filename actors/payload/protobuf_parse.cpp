#include <troupe/actors/payload/protobuf_parse.hpp>

#include <atomic>
#include <climits>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

// Not in protobuf's headers: how else to see whether the program has set
// another one?
namespace google::protobuf::internal {

void DefaultLogHandler(LogLevel level, const char* file, int line,
                       const std::string& text);

} // namespace google::protobuf::internal

namespace troupe {

namespace {

namespace pb = google::protobuf;
using wire = pb::internal::WireFormatLite;

std::atomic<pb::LogHandler*> log_to = nullptr; // null: it is silent
thread_local std::string* utf8_complaint = nullptr;

// Protobuf writes a line for each string that is not UTF-8, where it is sent
// and where it is read. What strings hold is their user's business; everything
// else is logged as before.
void log_the_rest(pb::LogLevel level, const char* file, int line,
                  const std::string& text) {
  if (text.find("contains invalid UTF-8") == std::string::npos) {
    if (auto* handler = log_to.load())
      handler(level, file, line, text);
  } else if (utf8_complaint && utf8_complaint->empty()) {
    *utf8_complaint = text;
  }
}

[[maybe_unused]] const bool listens = [] {
  log_to = pb::SetLogHandler(&log_the_rest);
  return true;
}();

const pb::FieldDescriptor* field_of(const pb::Message& msg, int number) {
  auto* own = msg.GetDescriptor()->FindFieldByNumber(number);
  return own ? own : msg.GetReflection()->FindKnownExtensionByNumber(number);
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
    auto type = field ? field->type() : pb::FieldDescriptor::TYPE_GROUP;
    bool known = type == pb::FieldDescriptor::TYPE_STRING
                 || type == pb::FieldDescriptor::TYPE_MESSAGE;
    if (!known
        || wire::GetTagWireType(tag) != wire::WIRETYPE_LENGTH_DELIMITED) {
      if (!wire::SkipField(&in, tag))
        return false;
      auto end = static_cast<std::size_t>(in.CurrentPosition());
      others += bytes.substr(begin, end - begin);
      continue;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size))
      return false;
    auto value = bytes.substr(static_cast<std::size_t>(in.CurrentPosition()),
                              static_cast<std::size_t>(size));
    if (!in.Skip(size))
      return false;
    if (type == pb::FieldDescriptor::TYPE_STRING) {
      if (field->is_repeated())
        fields->AddString(&to, field, std::string{value});
      else
        fields->SetString(&to, field, std::string{value});
    } else {
      auto* inner = field->is_repeated() ? fields->AddMessage(&to, field)
                                         : fields->MutableMessage(&to, field);
      if (!merge(value, *inner, depth + 1))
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

bool is_deeper(std::string_view bytes, const pb::Descriptor& type,
               std::size_t levels) {
  if (bytes.size() < 2 * levels) // each takes a tag and a length
    return false;
  if (levels == 0)
    return true;
  pb::io::CodedInputStream in{
      reinterpret_cast<const std::uint8_t*>(bytes.data()),
      static_cast<int>(bytes.size())};
  for (auto tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    auto* field = wire::GetTagWireType(tag) == wire::WIRETYPE_LENGTH_DELIMITED
                      ? type.FindFieldByNumber(wire::GetTagFieldNumber(tag))
                      : nullptr;
    if (!field || !field->message_type()) {
      if (!wire::SkipField(&in, tag))
        return false;
      continue;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size))
      return false;
    auto inner = bytes.substr(static_cast<std::size_t>(in.CurrentPosition()),
                              static_cast<std::size_t>(size));
    if (is_deeper(inner, *field->message_type(), levels - 1))
      return true;
    if (!in.Skip(size))
      return false;
  }
  return false;
}

} // namespace

bool is_too_deep(std::string_view bytes, const pb::Descriptor& type) {
  return is_deeper(bytes, type, protobuf_depth_max);
}

utf8_watch::utf8_watch() : outer_(std::exchange(utf8_complaint, &first_)) {
}

utf8_watch::~utf8_watch() {
  utf8_complaint = outer_;
}

bool parse_protobuf(std::string_view bytes, pb::Message& to) {
  if (bytes.size() > INT_MAX)
    return false;
  bool is_first = utf8_complaint && utf8_complaint->empty();
  if (to.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return true;
  if (is_first) // these strings are read all the same
    utf8_complaint->clear();
  to.Clear();
  return merge(bytes, to, 1);
}

void log_protobuf_to(pb::LogHandler* handler) {
  auto* standard = &pb::internal::DefaultLogHandler;
  log_to.compare_exchange_strong(standard, handler);
}

} // namespace troupe
