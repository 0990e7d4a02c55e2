#include <troupe/cluster/entity/format/view_definitions.hpp>

#include <set>

#include <google/protobuf/descriptor.h>

#include <troupe/cluster/entity/format/index_values.hpp>
#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

namespace {

using field_descriptor = google::protobuf::FieldDescriptor;
using value_kind = index_type::value_kind;

[[noreturn]] void refuse_view(const std::string& text) {
  throw std::invalid_argument{text};
}

std::string in_quotes(std::string_view text) {
  return "'" + for_people(text, 100) + "'";
}

const field_descriptor& resolve_field(const google::protobuf::Descriptor& in,
                                      std::string_view path,
                                      proto::ViewDefinition::Field& to) {
  auto name = path.substr(0, path.find('.'));
  auto* field = in.FindFieldByName(std::string{name});
  if (!field) {
    std::vector<std::string> names(in.field_count());
    for (int i = 0; i < in.field_count(); ++i)
      names[i] = in.field(i)->name();
    refuse_view(std::string{in.full_name()} + " has no field " + in_quotes(name)
                + "; it has " + list_of(names, "none"));
  }
  if (field->is_repeated() || field->type() == field_descriptor::TYPE_GROUP)
    refuse_view(
        in_quotes(name)
        + " is a repeated field, map or group; an index needs a single value");
  to.add_path(field->number());
  auto* inner = field->message_type();
  if ((name == path) == (inner != nullptr))
    refuse_view(in_quotes(name)
                + (inner ? " is a message; name one of its fields after a dot"
                         : " is no message, and has no fields"));
  return inner ? resolve_field(*inner, path.substr(name.size() + 1), to)
               : *field;
}

// Returns the kind of the field's values.
value_kind append_default(std::string& to, const field_descriptor& field) {
  switch (field.cpp_type()) {
  case field_descriptor::CPPTYPE_INT32:
    append_signed(to, field.default_value_int32());
    return value_kind::integer;
  case field_descriptor::CPPTYPE_INT64:
    append_signed(to, field.default_value_int64());
    return value_kind::integer;
  case field_descriptor::CPPTYPE_UINT32:
    append_unsigned(to, field.default_value_uint32());
    return value_kind::integer;
  case field_descriptor::CPPTYPE_UINT64:
    append_unsigned(to, field.default_value_uint64());
    return value_kind::integer;
  case field_descriptor::CPPTYPE_FLOAT:
    append_real(to, field.default_value_float());
    return value_kind::real;
  case field_descriptor::CPPTYPE_DOUBLE:
    append_real(to, field.default_value_double());
    return value_kind::real;
  case field_descriptor::CPPTYPE_BOOL:
    append_unsigned(to, field.default_value_bool());
    return value_kind::flag;
  case field_descriptor::CPPTYPE_ENUM:
    append_signed(to, field.default_value_enum()->number());
    return value_kind::enumeration;
  default:
    append_text(to, field.default_value_string());
    return value_kind::text;
  }
}

template <class Number>
bool append_number(std::string& to, std::string_view text, auto append) {
  Number number{};
  bool is_valid = parse_whole(text, number);
  append(to, number);
  return is_valid;
}

bool append_parsed(std::string& to, const field_descriptor& field,
                   const std::string& text) {
  switch (field.cpp_type()) {
  case field_descriptor::CPPTYPE_STRING:
    append_text(to, text);
    return true;
  case field_descriptor::CPPTYPE_BOOL:
    append_unsigned(to, text == "true");
    return text == "true" || text == "false";
  case field_descriptor::CPPTYPE_FLOAT:
    return append_number<float>(to, text, append_real);
  case field_descriptor::CPPTYPE_DOUBLE:
    return append_number<double>(to, text, append_real);
  default:
    break;
  }
  if (auto* named = field.enum_type() ? field.enum_type()->FindValueByName(text)
                                      : nullptr) {
    append_signed(to, named->number());
    return true;
  }
  return text.starts_with('-')
             ? append_number<std::int64_t>(to, text, append_signed)
             : append_number<std::uint64_t>(to, text, append_unsigned);
}

std::string with_value(std::string prefix, const field_descriptor& field,
                       const std::string& text) {
  if (append_parsed(prefix, field, text))
    return prefix;
  std::vector<std::string> names;
  for (int i = 0; field.enum_type() && i < field.enum_type()->value_count();
       ++i)
    names.emplace_back(field.enum_type()->value(i)->name());
  refuse_view(in_quotes(text) + " is no value of the "
              + std::string{field.type_name()} + " field "
              + in_quotes(field.name())
              + (names.empty() ? "" : "; it has " + list_of(names)));
}

// A narrower type would cut the values of queries.
bool can_hold(const index_type::field& type, const field_descriptor& field) {
  switch (field.cpp_type()) {
  case field_descriptor::CPPTYPE_INT32:
    return type.is_signed && type.digits >= 31;
  case field_descriptor::CPPTYPE_INT64:
    return type.is_signed && type.digits >= 63;
  case field_descriptor::CPPTYPE_UINT32:
    return type.digits >= 32;
  case field_descriptor::CPPTYPE_UINT64:
    return type.digits >= 64;
  case field_descriptor::CPPTYPE_DOUBLE:
    return type.digits >= 53;
  default:
    return true;
  }
}

struct resolved_index {
  proto::ViewDefinition definition;
  std::vector<const field_descriptor*> fields;
};

resolved_index resolve_index(const entity_type& type,
                             const index_type& index) try {
  auto* state =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
          std::string{type.state_type});
  check_view_name(index.name);
  resolved_index out;
  out.definition.set_kind(proto::ViewDefinition::KIND_INDEX);
  out.definition.mutable_name()->assign(index.name);
  for (auto& declared : index.fields) {
    auto name = declared.name;
    if (name.empty())
      refuse_view("it needs one field name for each type in index_of<...>");
    auto& stored = *out.definition.add_fields();
    auto& field =
        *out.fields.emplace_back(&resolve_field(*state, name, stored));
    stored.set_type(field.type());
    if (append_default(*stored.mutable_absent(), field) != declared.kind
        || !can_hold(declared, field))
      refuse_view("the field " + in_quotes(name) + " has the type "
                  + std::string{field.type_name()}
                  + ", which does not match its type in index_of<...>");
  }
  return out;
} catch (const std::invalid_argument& error) {
  refuse_view("index " + in_quotes(index.name) + " of entity "
              + in_quotes(type.name) + ": " + error.what());
}

const index_type& index_named(const entity_type& type, std::string_view name) {
  std::vector<std::string> names;
  for (auto& one : type.indexes)
    if (names.emplace_back(one.name) == name)
      return one;
  refuse_view("entity " + in_quotes(type.name) + " has no index "
              + in_quotes(name) + "; its `indexes` list has "
              + list_of(names, "none"));
}

void limit_to_range(proto::IndexQuery& query, const field_descriptor& field,
                    const v1::Find& request) {
  auto leading = query.from();
  if (std::max({request.at_least().size(), request.below().size(),
                request.prefix().size()})
      > ordered_text_bytes)
    refuse_view("a bound or prefix may have at most 256 bytes");
  if (request.has_prefix()
      && field.cpp_type() != field_descriptor::CPPTYPE_STRING)
    refuse_view(in_quotes(field.name()) + " is no string, and has no prefix");
  append_text_prefix(*query.mutable_from(), request.prefix());
  query.set_until(prefix_end(query.from()));
  if (request.has_at_least())
    query.set_from(
        std::max(query.from(), with_value(leading, field, request.at_least())));
  if (request.has_below())
    query.set_until(
        std::min(query.until(), with_value(leading, field, request.below())));
}

} // namespace

std::string view_id_of(const proto::ViewDefinition& view) {
  auto text = joined_fields(view.kind(), view.name());
  for (auto& field : view.fields()) {
    put_fields(text, field.type(), field.absent(), field.path_size());
    for (auto number : field.path())
      put_fields(text, number);
  }
  return ordered_key(hash_of(text) >> 1).substr(0, view_id_bytes);
}

void check_view_name(std::string_view name) {
  constexpr auto allowed = "abcdefghijklmnopqrstuvwxyz"
                           "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (name.empty() || name.size() > 64
      || name.find_first_not_of(allowed) != name.npos)
    refuse_view("the name " + in_quotes(name)
                + " must have 1 to 64 letters, digits, '_' or '-'");
}

std::vector<proto::ViewDefinition> define_indexes(const entity_type& type) {
  std::vector<proto::ViewDefinition> all;
  for (auto& one : type.indexes) {
    if (&index_named(type, one.name) != &one)
      refuse_view("entity " + in_quotes(type.name) + " has two indexes named "
                  + in_quotes(one.name));
    all.push_back(resolve_index(type, one).definition);
  }
  return all;
}

std::vector<std::uint32_t> fields_of_state(const entity_type& type) {
  using google::protobuf::Descriptor;
  std::set<std::uint32_t> hashes;
  auto add = [&](auto& owner, int number) {
    hashes.insert(static_cast<std::uint32_t>(
        hash_of(joined_fields(std::string_view{owner.full_name()}, number))));
  };
  std::set<const Descriptor*> seen{nullptr};
  std::vector open{
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
          std::string{type.state_type})};
  while (!open.empty()) {
    auto* next = open.back();
    open.pop_back();
    if (!seen.insert(next).second)
      continue;
    for (int i = 0; i < next->field_count(); ++i) {
      auto& field = *next->field(i);
      add(*next, field.number());
      open.push_back(field.message_type());
      for (int j = 0; field.enum_type() && j < field.enum_type()->value_count();
           ++j)
        add(*field.enum_type(), field.enum_type()->value(j)->number());
    }
  }
  return {hashes.begin(), hashes.end()};
}

proto::IndexQuery query_for(const entity_type& type, const v1::Find& request) {
  auto [definition, fields] =
      resolve_index(type, index_named(type, request.index()));
  bool has_range =
      request.has_at_least() || request.has_below() || request.has_prefix();
  if (request.equal_size() + has_range > std::ssize(fields))
    refuse_view("the query has more values and ranges than index "
                + in_quotes(request.index()) + " has fields");
  auto leading = view_id_of(definition);
  for (int i = 0; i < request.equal_size(); ++i)
    leading = with_value(std::move(leading), *fields[i], request.equal(i));
  proto::IndexQuery query;
  query.set_from(leading);
  query.set_until(prefix_end(leading));
  if (has_range)
    limit_to_range(query, *fields[request.equal_size()], request);
  query.set_descending(request.descending());
  query.set_limit(
      request.limit() == 0 ? 100 : std::min(request.limit(), page_keys_max));
  if (request.cursor().empty())
    return query;
  std::string last;
  if (!from_hex(request.cursor(), last) || !last.starts_with(leading))
    refuse_view("the cursor does not belong to this query");
  if (query.descending())
    query.set_until(std::min(query.until(), last));
  else
    query.set_from(std::max(query.from(), last + '\0'));
  return query;
}

} // namespace troupe::entities
