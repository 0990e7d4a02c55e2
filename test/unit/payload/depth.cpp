// What proto2 has besides: groups, extensions, and strings of any bytes.
#include <memory>
#include <string>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>

#include <test/catch.hpp>

#include <troupe/actors/protobuf/protobuf_log.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>

namespace {

namespace gpb = google::protobuf;

constexpr auto chain_file = R"(
  name: "chain.proto"
  message_type {
    name: "Link"
    field { name: "next" number: 1 type: TYPE_MESSAGE type_name: "Link" }
    field { name: "box" number: 2 type: TYPE_GROUP type_name: "Box" }
    nested_type {
      name: "Box"
      field { name: "next" number: 1 type: TYPE_MESSAGE type_name: "Link" }
    }
    extension_range { start: 100 end: 101 }
  }
  extension {
    name: "more" number: 100 type: TYPE_MESSAGE type_name: "Link"
    extendee: "Link"
  })";

gpb::Message& inside(gpb::Message& x, const gpb::FieldDescriptor* field) {
  return *x.GetReflection()->MutableMessage(&x, field);
}

} // namespace

TEST_CASE("too deep is what cannot be read, also in groups and extensions",
          "[unit][payload]") {
  gpb::FileDescriptorProto text;
  REQUIRE(gpb::TextFormat::ParseFromString(chain_file, &text));
  gpb::DescriptorPool pool;
  const auto* file = pool.BuildFile(text);
  REQUIRE(file != nullptr);
  const auto* link = file->message_type(0);
  gpb::DynamicMessageFactory factory;
  const auto* empty = factory.GetPrototype(link);

  bool in_group = GENERATE(true, false);
  int most = troupe::protobuf_depth_max;
  int levels = GENERATE_COPY(most - 5, most + 5);
  CAPTURE(in_group, levels);
  std::unique_ptr<gpb::Message> chain{empty->New()};
  auto* last = chain.get();
  if (in_group)
    last = &inside(*last, link->field(1));
  for (int i = 0; i < levels; ++i)
    last = &inside(*last, in_group ? last->GetDescriptor()->field(0)
                                   : file->extension(0));
  auto bytes = chain->SerializeAsString();
  std::unique_ptr<gpb::Message> read{empty->New()};
  CHECK(troupe::is_too_deep(bytes, *chain) == (levels > most));
  CHECK(troupe::parse_protobuf(bytes, *read) == (levels < most));
  if (levels < most)
    CHECK(read->SerializeAsString() == bytes);
}

TEST_CASE("nobody complains of a proto2 string that is not UTF-8",
          "[unit][payload]") {
  troupe::utf8_watch watch;
  gpb::FileDescriptorProto written;
  written.set_name("M\xc3");
  gpb::FileDescriptorProto read;
  CHECK(read.ParseFromString(written.SerializeAsString()));
  CHECK(watch.complaint().empty());
}
