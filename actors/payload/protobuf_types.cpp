#include <troupe/actors/payload/protobuf_types.hpp>

#include <array>
#include <tuple>
#include <typeinfo>
#include <unordered_map>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/util/json_util.h>

#include <troupe/actors/json/json_form.hpp>
#include <troupe/actors/payload/values.hpp>
#include <troupe/actors/payload/writer.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/protobuf_compat.hpp>

namespace troupe {

namespace {

namespace pb = google::protobuf;

const pb::Message* look_up(std::string_view full_name) {
  const auto* type =
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName(
          std::string{full_name});
  if (!type || type->options().map_entry())
    return nullptr;
  return pb::MessageFactory::generated_factory()->GetPrototype(type);
}

} // namespace

// Protobuf's own look-up takes two locks; a thread asks once for each type.
// Only types that exist are kept, so a peer cannot make this grow.
const pb::Message* find_message_type(std::string_view full_name) {
  thread_local std::unordered_map<std::string_view, const pb::Message*> known;
  if (auto i = known.find(full_name); i != known.end())
    return i->second;
  const auto* prototype = look_up(full_name);
  if (prototype)
    known.emplace(prototype->GetDescriptor()->full_name(), prototype);
  return prototype;
}

payload_result<std::unique_ptr<pb::Message>>
message_from_json(std::string_view full_name, std::string_view json) {
  const auto* prototype = find_message_type(full_name);
  if (!prototype)
    return payload_error{payload_error_kind::unknown_type,
                         "no protobuf type " + std::string{full_name}
                             + " is linked into this process"};
  std::unique_ptr<pb::Message> msg{prototype->New()};
  auto status =
      pb::util::JsonStringToMessage({json.data(), json.size()}, msg.get());
  if (!status.ok())
    return payload_error{payload_error_kind::malformed,
                         "this JSON is not a valid " + std::string{full_name}
                             + ": " + std::string{status.message()}};
  return msg;
}

payload_result<std::string> message_to_json(const pb::Message& msg) {
  pb::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  auto [text, remark] = json_form_of(msg, options);
  if (text)
    return std::move(*text);
  return payload_error{msg.IsInitialized()
                           ? payload_error_kind::unsupported_type
                           : payload_error_kind::malformed,
                       "this " + type_name_of(msg) + ' ' + remark};
}

caf::mailbox_element_ptr
make_payload_element(caf::strong_actor_ptr sender, caf::message_id mid,
                     std::string key, std::unique_ptr<pb::Message> msg) {
  payload_values values{std::move(key)};
  values.append(payload_value{std::move(msg)});
  return caf::make_mailbox_element(std::move(sender), mid, {},
                                   values_to_message(std::move(values)));
}

// CAF erases the type, but not the way to a serializer. A struct whose first
// member is a message leads there too; its type is another.
static const pb::Message* look_for_protobuf(const caf::type_erased_tuple& xs,
                                            std::size_t pos,
                                            const std::type_info& type) {
  payload_writer probe{payload_writer::purpose::probe};
  try {
    xs.save(pos, probe);
  } catch (...) {
    return nullptr;
  }
  const auto* msg = probe.found();
  return msg && typeid(*msg) == type ? msg : nullptr;
}

// Whether a type is one of protobuf's takes long to find out, and is
// remembered.
TROUPE_IN_PLACE const pb::Message* as_protobuf(const caf::type_erased_tuple& xs,
                                               std::size_t pos) {
  struct known {
    const std::type_info* type = nullptr;
    std::ptrdiff_t base = -1; // where its pb::Message begins; less: it is none
  };
  thread_local constinit std::array<known, 16> all{};
  auto [number, type] = xs.type(pos);
  if (number != 0)
    return nullptr;
  auto* value = static_cast<const char*>(xs.get(pos));
  auto& of = all[reinterpret_cast<std::uintptr_t>(type) / 8 % all.size()];
  if (of.type != type) {
    auto* found = look_for_protobuf(xs, pos, *type);
    of = {type, found ? reinterpret_cast<const char*>(found) - value : -1};
  }
  return of.base < 0 ? nullptr
                     : reinterpret_cast<const pb::Message*>(value + of.base);
}

// Up to the first member that cannot travel.
static std::size_t inspected_bytes(const caf::type_erased_tuple& xs,
                                   std::size_t pos) {
  payload_writer counter{payload_writer::purpose::count};
  try {
    std::ignore = xs.save(pos, counter);
  } catch (...) { // here it need not travel
  }
  return counter.size();
}

std::size_t bytes_of_values(const caf::type_erased_tuple& xs, bool* has_other) {
  std::size_t sum = 0;
  for (std::size_t pos = 0; pos < xs.size(); ++pos) {
    if (xs.type(pos).first == caf::type_nr<std::string>::value) {
      sum += xs.get_as<std::string>(pos).size();
    } else if (auto* msg = as_protobuf(xs, pos)) {
      sum += msg->ByteSizeLong();
    } else {
      if (has_other)
        *has_other = true;
      sum += xs.type(pos).first == caf::type_nr<caf::message>::value
                 ? bytes_of_values(xs.get_as<caf::message>(pos))
                 : inspected_bytes(xs, pos);
    }
  }
  return sum;
}

} // namespace troupe
