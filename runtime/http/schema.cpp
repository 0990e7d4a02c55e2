#include <troupe/runtime/http/schema.hpp>

#include <algorithm>
#include <set>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/descriptor_database.h>

namespace troupe::http {

namespace pb = google::protobuf;

namespace {

// The database is complete before `main`, and unchanged after its first use.
const std::vector<std::string>& program_types() {
  static const auto types = [] {
    std::vector<std::string> files, names;
    auto& pool = *pb::DescriptorPool::generated_pool();
    pool.FindMessageTypeByName("troupe.v1.Schema");
    pb::DescriptorPool::internal_generated_database()->FindAllFileNames(&files);
    for (auto& name : files)
      if (!name.starts_with("google/protobuf/")
          && !name.starts_with("troupe/proto/"))
        if (auto* file = pool.FindFileByName(name))
          for (int i = 0; i < file->message_type_count(); ++i)
            names.emplace_back(file->message_type(i)->full_name());
    std::sort(names.begin(), names.end());
    return names;
  }();
  return types;
}

void add_file(const pb::FileDescriptor& file,
              std::set<const pb::FileDescriptor*>& seen, v1::Schema& to) {
  if (!seen.insert(&file).second)
    return;
  for (int i = 0; i < file.dependency_count(); ++i)
    add_file(*file.dependency(i), seen, to);
  pb::FileDescriptorProto encoded;
  file.CopyTo(&encoded);
  to.add_files(encoded.SerializeAsString());
}

std::string type_text(const pb::FieldDescriptor& field) {
  if (field.is_map())
    return "map<" + type_text(*field.message_type()->map_key()) + ", "
           + type_text(*field.message_type()->map_value()) + '>';
  std::string name{field.message_type() ? field.message_type()->full_name()
                   : field.enum_type()  ? field.enum_type()->full_name()
                                        : std::string{field.type_name()}};
  return field.is_repeated() ? "repeated " + name : name;
}

json fields_json(const pb::Descriptor& type) {
  auto fields = json::array();
  for (int i = 0; i < type.field_count(); ++i) {
    auto& field = *type.field(i);
    fields.push_back({{"name", field.name()},
                      {"json_name", field.json_name()},
                      {"number", field.number()},
                      {"type", type_text(field)}});
    if (auto* group = field.real_containing_oneof())
      fields.back()["oneof"] = group->name();
  }
  return fields;
}

} // namespace

const pb::Descriptor* find_descriptor(const std::string& type) {
  return pb::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
}

bool is_own_type(std::string_view type) {
  return type.starts_with("troupe.proto.") || type.starts_with("troupe.v1.");
}

failure read_schema(client_backend& node, const std::string& region,
                    v1::Schema& out) {
  auto why = node.schema(region, out);
  if (!why && out.state_type().empty())
    for (auto& type : program_types())
      out.add_methods()->set_type(type);
  return why;
}

failure read_state_type(client_backend& node, const std::string& region,
                        std::string& out) {
  v1::Schema schema;
  if (auto why = node.schema(region, schema))
    return why;
  out = schema.state_type();
  if (out.empty())
    return {errc::conflict,
            "region '" + region
                + "' has partition actors, and only entities can be watched",
            "send it a request instead"};
  return {};
}

used_types types_of(const v1::Schema& schema) {
  used_types out;
  std::set<const void*> seen{nullptr};
  auto add = [&](auto* type, auto& to) {
    if (seen.insert(type).second)
      to.push_back(type);
  };
  add(find_descriptor(schema.state_type()), out.messages);
  for (auto& method : schema.methods()) {
    add(find_descriptor(method.type()), out.messages);
    add(find_descriptor(method.reply_type()), out.messages);
  }
  for (std::size_t next = 0; next < out.messages.size(); ++next)
    for (int i = 0; i < out.messages[next]->field_count(); ++i) {
      auto* field = out.messages[next]->field(i);
      if (field->is_map())
        field = field->message_type()->map_value();
      add(field->message_type(), out.messages);
      add(field->enum_type(), out.enums);
    }
  return out;
}

void add_files(v1::Schema& to) {
  std::set<const pb::FileDescriptor*> seen;
  for (auto* type : types_of(to).messages)
    add_file(*type->file(), seen, to);
}

json to_json(const std::string& region, const v1::Schema& schema) {
  auto messages = json::array();
  for (auto& method : schema.methods())
    messages.push_back({{"type", method.type()},
                        {"reply", name_json(method.reply_type())},
                        {"read_only", method.read_only()},
                        {"procedure", method.procedure()}});
  auto types = json::object();
  auto used = types_of(schema);
  for (auto* type : used.messages)
    types[std::string{type->full_name()}]["fields"] = fields_json(*type);
  for (auto* type : used.enums)
    for (int i = 0; i < type->value_count(); ++i)
      types[std::string{type->full_name()}]["values"].push_back(
          type->value(i)->name());
  return {
      {"region", region},
      {"kind", schema.state_type().empty() ? "partition_actors" : "entities"},
      {"state", name_json(schema.state_type())},
      {"messages", std::move(messages)},
      {"types", std::move(types)}};
}

} // namespace troupe::http
