#include <troupe/runtime/http/api/schema.hpp>

#include <algorithm>
#include <set>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/descriptor_database.h>

#include <troupe/cluster/text.hpp>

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

management::type_definition definition_of(const pb::Descriptor& type) {
  std::vector<management::field_view> fields;
  for (int i = 0; i < type.field_count(); ++i) {
    auto& field = *type.field(i);
    fields.push_back({std::string{field.name()}, std::string{field.json_name()},
                      field.number(), type_text(field)});
    if (auto* group = field.real_containing_oneof())
      fields.back().oneof = group->name();
  }
  return {std::move(fields)};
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
  if (!why && out.state_type().empty() && !out.declared())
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
  if (schema.objects())
    return {errc::conflict,
            "the states of region '" + region
                + "' are objects, which cannot be watched",
            "subscribe to its publications instead"};
  return {};
}

failure check_subscription(client_backend& node, const std::string& region,
                           const std::string& type) {
  v1::Schema schema;
  if (auto why = node.schema(region, schema))
    return why;
  std::string known;
  for (auto& one : schema.subscriptions()) {
    if (one.type() == type)
      return {};
    known += (known.empty() ? "" : ", ") + one.type();
  }
  return {errc::unknown_type,
          "region '" + region
              + (known.empty()
                     ? "' declares no subscriptions on this node"
                     : "' has no subscription for '" + for_people(type, 200)
                           + "', only for " + known),
          {}};
}

used_types types_of(const v1::Schema& schema) {
  used_types out;
  std::set<const void*> seen{nullptr};
  auto add = [&](auto* type, auto& to) {
    if (seen.insert(type).second)
      to.push_back(type);
  };
  add(find_descriptor(schema.state_type()), out.messages);
  for (auto* methods : {&schema.methods(), &schema.subscriptions()})
    for (auto& method : *methods) {
      add(find_descriptor(method.type()), out.messages);
      add(find_descriptor(method.reply_type()), out.messages);
    }
  for (auto& type : schema.publishes())
    add(find_descriptor(type), out.messages);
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
  auto add = [&](const pb::Descriptor* type) {
    if (type)
      add_file(*type->file(), seen, to);
  };
  auto used = types_of(to).messages;
  std::ranges::for_each(used, add);
  if (std::ranges::count(used, find_descriptor("google.protobuf.Any")) == 0)
    return;
  for (auto& name : program_types()) // it can hold any of these
    add(find_descriptor(name));
  for (auto* name :
       {"Duration", "Empty", "FieldMask", "Int64Value", "Struct", "Timestamp"})
    add(find_descriptor(std::string{"google.protobuf."} + name));
}

management::region_schema view_of(const std::string& region,
                                  const v1::Schema& schema) {
  auto& state = schema.state_type();
  management::region_schema out{
      region, state.empty() ? "partition_actors" : "entities", state};
  out.typed = state.empty() && schema.declared();
  out.singleton = schema.singleton();
  for (auto& x : schema.methods())
    out.messages.push_back(
        {x.type(), x.reply_type(), x.read_only(), x.procedure()});
  for (auto& x : schema.subscriptions())
    out.subscriptions.push_back({x.type(), x.reply_type()});
  out.publishes.assign(schema.publishes().begin(), schema.publishes().end());
  for (auto& x : schema.indexes())
    out.indexes.push_back({x.name(), {x.fields().begin(), x.fields().end()}});
  auto used = types_of(schema);
  for (auto* type : used.messages)
    out.types.emplace_back(type->full_name(), definition_of(*type));
  for (auto* type : used.enums) {
    auto& [name, definition] = out.types.emplace_back();
    name = type->full_name();
    for (int i = 0; i < type->value_count(); ++i)
      definition.values.emplace_back(type->value(i)->name());
  }
  return out;
}

} // namespace troupe::http
