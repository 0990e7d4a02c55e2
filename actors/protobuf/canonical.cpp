#include <troupe/actors/protobuf/canonical.hpp>

#include <memory>
#include <tuple>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <troupe/actors/protobuf/protobuf_parse.hpp>

namespace troupe {

namespace {

namespace pb = google::protobuf;

void repack(pb::Message& message, int depth) {
  if (depth == 0)
    return;
  auto& type = *message.GetDescriptor();
  auto& fields = *message.GetReflection();
  if (type.well_known_type() == pb::Descriptor::WELLKNOWNTYPE_ANY) {
    auto url = fields.GetString(message, type.field(0));
    fields.SetString(&message, type.field(1),
                     canonical_bytes(url.substr(url.rfind('/') + 1),
                                     fields.GetString(message, type.field(1)),
                                     depth - 1));
    return;
  }
  std::vector<const pb::FieldDescriptor*> present;
  fields.ListFields(message, &present);
  for (auto* field : present)
    if (field->message_type() && !field->is_repeated())
      repack(*fields.MutableMessage(&message, field), depth - 1);
    else if (field->message_type())
      for (int i = 0; i < fields.FieldSize(message, field); ++i)
        repack(*fields.MutableRepeatedMessage(&message, field, i), depth - 1);
}

} // namespace

std::string canonical_bytes(std::string_view type, std::string_view bytes,
                            int depth) {
  auto* descriptor =
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName(
          std::string{type});
  // The entry of a map is no message of its own, and may have no prototype.
  if (!descriptor || descriptor->map_key())
    return std::string{bytes};
  std::unique_ptr<pb::Message> message{
      pb::MessageFactory::generated_factory()->GetPrototype(descriptor)->New()};
  if (!parse_protobuf(bytes, *message))
    return std::string{bytes};
  if (may_have_any(bytes))
    repack(*message, depth);
  return deterministic_bytes(*message);
}

std::string deterministic_bytes(const pb::Message& message) {
  std::string bytes;
  {
    pb::io::StringOutputStream to{&bytes};
    pb::io::CodedOutputStream out{&to};
    out.SetSerializationDeterministic(true);
    std::ignore = message.SerializePartialToCodedStream(&out);
  }
  return bytes;
}

} // namespace troupe
