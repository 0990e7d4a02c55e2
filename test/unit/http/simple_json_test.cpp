// The fast JSON path gives protobuf's own result, or declines.
#include <random>

#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <test/catch.hpp>
#include <test/protos/probe.pb.h>
#include <test/quiet_protobuf.hpp>
#include <troupe/actors/json/simple_json.hpp>
#include <troupe/proto/map.pb.h>

namespace {

namespace pb = google::protobuf;

class json_generator {
public:
  explicit json_generator(unsigned seed) : random_(seed) {}

  /// Mostly fitting, sometimes with a value of another type.
  std::string message(const pb::Descriptor& type, int depth = 0) {
    std::string out = "{";
    for (auto left = type.field_count() > 0 && depth < 3 ? below(4) : 0;
         left > 0; --left) {
      auto& field = *type.field(static_cast<int>(below(type.field_count())));
      out += '"' + std::string{below(2) ? field.name() : field.json_name()}
             + "\" : ";
      if (field.is_repeated() != (below(20) == 0))
        out += '[' + value(field, depth)
               + (below(2) ? ", " + value(field, depth) : "") + ']';
      else
        out += value(field, depth);
      out += left > 1 ? ",\n" : "";
    }
    return out + '}';
  }

private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  std::string any_of(std::initializer_list<const char*> all) {
    return all.begin()[below(all.size())];
  }

  std::string value(const pb::FieldDescriptor& field, int depth) {
    if (below(8) == 0)
      return any_of({"null",
                     "-1",
                     "-0",
                     "1.0",
                     "1e2",
                     "2147483648",
                     "4294967296",
                     "9223372036854775808",
                     "18446744073709551616",
                     R"("")",
                     R"("007")",
                     R"("-")",
                     R"(" 1")",
                     R"("1,2")",
                     R"("true")",
                     R"("a\"b")",
                     R"("<é>")",
                     "true",
                     "{}",
                     "[]"});
    if (field.message_type())
      return message(*field.message_type(), depth + 1);
    if (auto* type = field.enum_type())
      return '"'
             + std::string{type->value(
                                   static_cast<int>(below(type->value_count())))
                               ->name()}
             + '"';
    if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
      return any_of({R"("")", R"("YWJj")", R"("a {b}, [c]: d")"});
    if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_BOOL)
      return any_of({"true", "false"});
    return any_of({"0", "7", R"("12")", "2147483647"});
  }

  std::minstd_rand random_;
};

nlohmann::json printed_by_protobuf(const pb::Message& message) {
  pb::util::JsonPrintOptions options;
#if GOOGLE_PROTOBUF_VERSION >= 5026000
  options.always_print_fields_with_no_presence = true;
#else
  options.always_print_primitive_fields = true;
#endif
  std::string text;
  REQUIRE(pb::util::MessageToJsonString(message, &text, options).ok());
  return nlohmann::json::parse(text);
}

} // namespace

TEST_CASE("json: the fast path agrees with protobuf", "[unit][http]") {
  troupe::test::quiet_protobuf quiet;
  int read = 0, written = 0, written_briefly = 0;
  for (unsigned seed = 1; seed <= 6000; ++seed) {
    auto& file = *(seed % 2 ? probe::Step::descriptor()
                            : troupe::proto::Event::descriptor())
                      ->file();
    auto& type = *file.message_type(static_cast<int>(seed / 2)
                                    % file.message_type_count());
    auto* prototype =
        pb::MessageFactory::generated_factory()->GetPrototype(&type);
    std::unique_ptr<pb::Message> ours{prototype->New()},
        theirs{prototype->New()};
    auto text = json_generator{seed}.message(type);
    INFO(type.full_name() << ' ' << text);
    bool is_valid = pb::util::JsonStringToMessage(text, theirs.get()).ok();
    if (troupe::read_simple_json(text, *ours)) {
      ++read;
      REQUIRE(is_valid);
      REQUIRE(ours->SerializeAsString() == theirs->SerializeAsString());
    }
    if (std::string out; is_valid && troupe::write_simple_json(*theirs, out)) {
      ++written;
      REQUIRE(nlohmann::json::parse(out) == printed_by_protobuf(*theirs));
    }
    if (std::string out, expected;
        is_valid
        && troupe::write_simple_json(*theirs, out,
                                     troupe::json_defaults::omitted)) {
      ++written_briefly;
      REQUIRE(pb::util::MessageToJsonString(*theirs, &expected).ok());
      REQUIRE(nlohmann::json::parse(out) == nlohmann::json::parse(expected));
    }
  }
  CHECK(read > 2000);
  CHECK(written > 2000);
  CHECK(written_briefly >= written);
}

TEST_CASE("json: the fast path accepts only valid text", "[unit][http]") {
  constexpr std::string_view characters = "{}[],:\"\\ \n\t\v0-1x";
  auto& file = *probe::Step::descriptor()->file();
  int read = 0;
  for (unsigned seed = 1; seed <= 20000; ++seed) {
    auto& type =
        *file.message_type(static_cast<int>(seed) % file.message_type_count());
    auto text = R"({"type":"a.B", "message":)"
                + json_generator{seed}.message(type) + "} ";
    std::mt19937 random{seed};
    text.replace(random() % text.size(), random() % 2, random() % 2,
                 characters[random() % characters.size()]);
    INFO(text);
    std::unique_ptr<pb::Message> message{
        pb::MessageFactory::generated_factory()->GetPrototype(&type)->New()};
    auto parts = troupe::read_simple_envelope(text);
    if (!parts || !troupe::read_simple_json(parts->message, *message))
      continue;
    ++read;
    REQUIRE(nlohmann::json::accept(text));
    REQUIRE(
        nlohmann::json::parse(text)
        == nlohmann::json{{"type", parts->type},
                          {"message", nlohmann::json::parse(parts->message)}});
  }
  CHECK(read > 2000);
}
