#include <troupe/runtime/http/json/proto_json.hpp>

#include <troupe/actors/json/simple_json.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

#include <map>
#include <memory>

namespace troupe::http {

namespace {

namespace pb = google::protobuf;

// The pool and the factory each take a lock.
std::unique_ptr<pb::Message> make(const std::string& type) {
  thread_local std::map<std::string, const pb::Message*> prototypes;
  auto known = prototypes.find(type);
  if (known == prototypes.end()) {
    auto* descriptor =
        pb::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
    auto* prototype =
        descriptor
            ? pb::MessageFactory::generated_factory()->GetPrototype(descriptor)
            : nullptr;
    if (!prototype)
      return nullptr;
    known = prototypes.emplace(type, prototype).first;
  }
  return std::unique_ptr<pb::Message>(known->second->New());
}

api_error unknown_type(const std::string& type) {
  return {api_errc::unknown_type,
          "this node knows no message type '" + type + "'"};
}

} // namespace

std::optional<std::string> proto_from_simple_json(const std::string& type,
                                                  std::string_view text) {
  auto message = make(type);
  if (!message || !read_simple_json(text, *message)
      || !message->IsInitialized())
    return std::nullopt;
  return message->SerializePartialAsString();
}

result<std::string> proto_from_json(const std::string& type,
                                    std::string_view json,
                                    repeated_names names) {
  auto message = make(type);
  if (!message)
    return unknown_type(type);
  bool is_simple = read_simple_json(json, *message) && message->IsInitialized();
  if (!is_simple || names == repeated_names::are_refused)
    if (auto fault = find_wrong_shape(*message->GetDescriptor(), json, names);
        !fault.empty())
      return api_error{api_errc::wrong_message,
                       "the JSON is not a valid " + type + ": " + fault};
  if (is_simple)
    return message->SerializeAsString();
  message->Clear();
  auto status =
      pb::util::JsonStringToMessage({json.data(), json.size()}, message.get());
  if (!status.ok())
    return api_error{api_errc::wrong_message,
                     "the JSON is not a valid " + type + ": "
                         + std::string(status.message())};
  if (!message->IsInitialized())
    return api_error{api_errc::wrong_message,
                     "the " + type + " lacks "
                         + message->InitializationErrorString()};
  return message->SerializeAsString();
}

std::optional<api_error> check_protobuf(const std::string& type,
                                        std::string_view bytes) {
  auto message = make(type);
  if (!message)
    return unknown_type(type);
  if (parse_protobuf(bytes, *message) && message->IsInitialized())
    return std::nullopt;
  return api_error{api_errc::wrong_message, "the body is not a valid " + type};
}

bool is_unreadable(const std::string& type, std::string_view bytes) {
  auto message = make(type);
  return message && !parse_protobuf(bytes, *message);
}

json_form proto_to_json(const std::string& type, std::string_view bytes) {
  auto message = make(type);
  if (!message)
    return {{}, unknown_type(type).detail};
  if (!message->ParsePartialFromArray(bytes.data(),
                                      static_cast<int>(bytes.size())))
    return {{},
            "the answer has a string that is not UTF-8 or more than 100 "
            "levels, or its bytes are not a valid "
                + type};
  if (std::string text; write_simple_json(*message, text))
    return {std::move(text), {}};
  pb::util::JsonPrintOptions options;
#if GOOGLE_PROTOBUF_VERSION >= 5026000
  options.always_print_fields_with_no_presence = true;
#else
  options.always_print_primitive_fields = true;
#endif
  auto out = json_form_of(*message, options);
  if (!out.remark.empty())
    out.remark = "the answer, a " + type + ", " + out.remark;
  return out;
}

} // namespace troupe::http
