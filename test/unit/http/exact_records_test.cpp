// Exports and JSON replies show exactly what was stored.
#include <random>

#include <google/protobuf/text_format.h>
#include <nlohmann/json.hpp>

#include <test/catch.hpp>
#include <test/protos/exact.pb.h>
#include <test/quiet_protobuf.hpp>
#include <test/tier.hpp>
#include <troupe/actors/protobuf/fingerprint.hpp>
#include <troupe/cluster/entity/format/idempotency_key.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/http/json/record_lines.hpp>

namespace {

namespace pb = google::protobuf;
using troupe::test::Exact;
const std::string exact_type = "troupe.test.Exact";

/// Writes random messages in protobuf's text format.
class state_generator {
public:
  explicit state_generator(unsigned seed) : random_(seed) {}

  std::string message(const pb::Descriptor& type, int depth = 0) {
    if (&type == pb::Any::descriptor() && below(8) > 0) {
      auto& packed = *pick(
          {Exact::descriptor(), troupe::test::Add::descriptor(),
           troupe::test::Legacy::descriptor(), pb::FieldMask::descriptor()});
      return "[type.googleapis.com/" + std::string{packed.full_name()} + "] {"
             + message(packed, depth + 1) + '}';
    }
    std::string out;
    for (int left = depth < 5 ? below(4) : 0; left > 0; --left) {
      auto& field = *type.field(below(type.field_count()));
      bool is_group = field.type() == pb::FieldDescriptor::TYPE_GROUP;
      out += std::string{is_group ? field.message_type()->name() : field.name()}
             + ": " + value(field, depth) + ' ';
    }
    return out;
  }

private:
  int below(std::size_t limit) { return static_cast<int>(random_() % limit); }
  template <class T>
  T pick(std::initializer_list<T> all) {
    return all.begin()[below(all.size())];
  }

  std::string value(const pb::FieldDescriptor& field, int depth) {
    using kind = pb::FieldDescriptor;
    switch (field.cpp_type()) {
    case kind::CPPTYPE_MESSAGE:
      return '{' + message(*field.message_type(), depth + 1) + '}';
    case kind::CPPTYPE_ENUM:
      return std::string{field.enum_type()->value(0)->name()};
    case kind::CPPTYPE_BOOL:
      return pick({"true", "false"});
    case kind::CPPTYPE_STRING:
      return pick({"''", "'a'", "'line_2'", "'aB,c'", "'é\\n\\0'", "'\\377'"});
    case kind::CPPTYPE_DOUBLE:
    case kind::CPPTYPE_FLOAT:
      return pick({"0", "-0.0", "0.1", "nan", "-inf", "1e-44", "3.4028235e38"});
    case kind::CPPTYPE_INT64:
      return pick({"0", "500", "-1", "9223372036854775807"});
    default:
      return pick({"0", "7", "-1", "2147483647"});
    }
  }

  std::mt19937 random_;
};

Exact exact_from(const std::string& text) {
  Exact state;
  REQUIRE(pb::TextFormat::MergeFromString(text, &state));
  return state;
}

/// The text format would show each repetition of a map's key inside an Any.
void parse_packed_messages(pb::Message& message) {
  if (auto* any = dynamic_cast<pb::Any*>(&message)) {
    auto* type = pb::DescriptorPool::generated_pool()->FindMessageTypeByName(
        any->type_url().substr(any->type_url().rfind('/') + 1));
    std::unique_ptr<pb::Message> packed{
        type
            ? pb::MessageFactory::generated_factory()->GetPrototype(type)->New()
            : nullptr};
    if (packed && packed->ParseFromString(any->value())) {
      parse_packed_messages(*packed);
      any->set_value(packed->SerializeAsString());
    }
    return;
  }
  auto& access = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  for (auto* field : fields)
    if (field->message_type() && !field->is_repeated())
      parse_packed_messages(*access.MutableMessage(&message, field));
    else if (field->message_type())
      for (int i = 0; i < access.FieldSize(message, field); ++i)
        parse_packed_messages(
            *access.MutableRepeatedMessage(&message, field, i));
}

/// Shows presence, signs of zeros and the content of an Any. It sorts maps.
std::string shown_exactly(const std::string& bytes) {
  Exact state;
  if (!state.ParseFromString(bytes))
    return bytes;
  parse_packed_messages(state);
  pb::TextFormat::Printer printer;
  printer.SetExpandAny(true);
  std::string text;
  REQUIRE(printer.PrintToString(state, &text));
  return text;
}

} // namespace

TEST_CASE("records: an import of an export gives the same state",
          "[unit][http]") {
  troupe::test::quiet_protobuf quiet;
  unsigned seeds = troupe::test::scaled(60'000), as_json = 0;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    auto text = state_generator{seed}.message(*Exact::descriptor());
    troupe::proto::EntityRecord record;
    record.set_type(exact_type);
    record.set_value(exact_from(text).SerializeAsString());
    INFO("seed " << seed << ": " << text);
    auto line = troupe::http::line_of(record);
    INFO(line);
    auto imported = troupe::http::parse_record(line, exact_type);
    REQUIRE(imported);
    REQUIRE(shown_exactly(imported->value()) == shown_exactly(record.value()));
    as_json += line.find("state_hex") == line.npos;
  }
  CHECK(as_json > seeds * 2 / 3);
}

TEST_CASE("json: an unset field with presence is absent", "[unit][http]") {
  auto state = exact_from(
      "text: '' any {[type.googleapis.com/troupe.test.Legacy] {texts: 'a'}}");
  auto json =
      troupe::http::proto_to_json(exact_type, state.SerializeAsString());
  CHECK(nlohmann::json::parse(json.text.value()) == nlohmann::json::parse(R"({
    "text": "", "shares": [], "children": {},
    "any": {"@type": "type.googleapis.com/troupe.test.Legacy", "texts": ["a"]}
  })"));
}

TEST_CASE("fingerprints: the encoding inside an Any does not matter",
          "[unit][http]") {
  using troupe::entities::is_same_request;
  auto fingerprint = [](const std::string& first, const std::string& second) {
    Exact inner, outer;
    inner.mutable_any()->PackFrom(Exact{});
    inner.mutable_any()->set_value(exact_from(first).SerializeAsString()
                                   + exact_from(second).SerializeAsString());
    (*outer.mutable_children())["c"].mutable_any()->PackFrom(inner);
    auto now = troupe::fingerprint_of(exact_type, outer.SerializeAsString());
    auto released = troupe::hash_of(troupe::deterministic_bytes(outer));
    CHECK(is_same_request(now, released));
    return now;
  };
  auto *a = "children {key: 'a'}", *b = "children {key: 'b'}";
  CHECK(is_same_request(fingerprint(a, b), fingerprint(b, a)));
  CHECK(!is_same_request(fingerprint(a, b), fingerprint(a, a)));
}
