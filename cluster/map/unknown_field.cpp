#include <troupe/cluster/map/unknown_field.hpp>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/unknown_field_set.h>

namespace troupe {

std::string unknown_field(const google::protobuf::Message& x) {
  auto& type = *x.GetDescriptor();
  auto& fields = *x.GetReflection();
  auto& unknown = fields.GetUnknownFields(x);
  for (int i = 0; i < unknown.field_count(); ++i)
    if (!type.IsReservedNumber(unknown.field(i).number()))
      return "a field of " + type.full_name();
  for (int i = 0; i < type.field_count(); ++i) {
    auto* field = type.field(i);
    auto* inner = field->message_type();
    // Reflection copies a map.
    if (inner == nullptr
        || (field->is_map() && inner->map_value()->message_type() == nullptr))
      continue;
    if (!field->is_repeated()) {
      if (fields.HasField(x, field))
        if (auto found = unknown_field(fields.GetMessage(x, field));
            !found.empty())
          return found;
      continue;
    }
    for (int n = 0; n < fields.FieldSize(x, field); ++n)
      if (auto found = unknown_field(fields.GetRepeatedMessage(x, field, n));
          !found.empty())
        return found;
  }
  return {};
}

} // namespace troupe
