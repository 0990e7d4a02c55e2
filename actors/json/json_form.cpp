#include <troupe/actors/json/json_form.hpp>

#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

namespace pb = google::protobuf;

const pb::Message& inner(const pb::Message& x, const pb::FieldDescriptor* field,
                         int i) {
  const auto& fields = *x.GetReflection();
  return field->is_repeated() ? fields.GetRepeatedMessage(x, field, i)
                              : fields.GetMessage(x, field);
}

pb::Message& inner(pb::Message& x, const pb::FieldDescriptor* field, int i) {
  const auto& fields = *x.GetReflection();
  return field->is_repeated() ? *fields.MutableRepeatedMessage(&x, field, i)
                              : *fields.MutableMessage(&x, field);
}

/// Notes what JSON will lack of a message. Makes the strings of one that is not
/// const readable.
class json_review {
public:
  template <class Message>
  void look_at(Message& x) {
    const auto& fields = *x.GetReflection();
    if (!fields.GetUnknownFields(x).empty())
      remark_ = "is shown without a field of " + type_name_of(x)
                + " that this node does not know";
    std::vector<const pb::FieldDescriptor*> set;
    fields.ListFields(x, &set);
    for (const auto* field : set)
      if (field->is_extension())
        remark_ =
            "is shown without the extension " + std::string{field->full_name()};
      else if (field->type() == pb::FieldDescriptor::TYPE_GROUP)
        group_ = field;
      else
        look_at_values(x, field);
  }

  const std::string& remark() const { return remark_; }
  const pb::FieldDescriptor* group() const { return group_; }
  bool has_bad_string() const { return has_bad_string_; }

private:
  template <class Message>
  void look_at_values(Message& x, const pb::FieldDescriptor* field) {
    const bool is_string = field->type() == pb::FieldDescriptor::TYPE_STRING;
    if (!is_string && field->message_type() == nullptr)
      return;
    auto size =
        field->is_repeated() ? x.GetReflection()->FieldSize(x, field) : 1;
    for (int i = 0; i < size; ++i)
      if (is_string)
        look_at_string(x, field, i);
      else
        look_at(inner(x, field, i));
  }

  template <class Message>
  void look_at_string(Message& x, const pb::FieldDescriptor* field, int i) {
    const auto& fields = *x.GetReflection();
    auto text = field->is_repeated() ? fields.GetRepeatedString(x, field, i)
                                     : fields.GetString(x, field);
    if (is_valid_utf8(text))
      return;
    has_bad_string_ = true;
    remark_ =
        "has bytes that are not UTF-8 in " + std::string{field->full_name()};
    if constexpr (!std::is_const_v<Message>) {
      text = for_people(text, std::string::npos);
      if (field->is_repeated())
        fields.SetRepeatedString(&x, field, i, text);
      else
        fields.SetString(&x, field, text);
    }
  }

  bool has_bad_string_ = false;
  std::string remark_;
  const pb::FieldDescriptor* group_ = nullptr;
};

#if GOOGLE_PROTOBUF_VERSION < 5026000

/// These versions print an unset proto2 field with its default, unless it is in
/// a oneof. So each such field gets one, as in proto3.
class presence_resolver final : public pb::util::TypeResolver {
public:
  using status =
      decltype(std::declval<TypeResolver&>().ResolveEnumType("", nullptr));

  explicit presence_resolver(const pb::DescriptorPool* pool)
      : pool_(pool),
        real_(pb::util::NewTypeResolverForDescriptorPool("type.googleapis.com",
                                                         pool)) {}

  status ResolveMessageType(const std::string& url, pb::Type* type) override {
    auto result = real_->ResolveMessageType(url, type);
    auto* described = pool_->FindMessageTypeByName(type->name());
    if (result.ok() && !described->map_key())
      for (auto& field : *type->mutable_fields())
        if (field.oneof_index() == 0
            && described->FindFieldByNumber(field.number())->has_presence()) {
          type->add_oneofs(field.name());
          field.set_oneof_index(type->oneofs_size());
        }
    return result;
  }
  status ResolveEnumType(const std::string& url, pb::Enum* type) override {
    return real_->ResolveEnumType(url, type);
  }

private:
  const pb::DescriptorPool* pool_;
  std::unique_ptr<TypeResolver> real_;
};

auto print_json(const pb::Message& x, const pb::util::JsonPrintOptions& options,
                std::string& to) {
  presence_resolver types{x.GetDescriptor()->file()->pool()};
  return pb::util::BinaryToJsonString(&types,
                                      "type.googleapis.com/" + type_name_of(x),
                                      deterministic_bytes(x), &to, options);
}

#else

auto print_json(const pb::Message& x, const pb::util::JsonPrintOptions& options,
                std::string& to) {
  return pb::util::MessageToJsonString(x, &to, options);
}

#endif

} // namespace

json_form json_form_of(const pb::Message& x,
                       const pb::util::JsonPrintOptions& options) {
  if (!x.IsInitialized()) // protobuf would throw
    return {{}, "lacks " + x.InitializationErrorString()};
  json_review review;
  review.look_at(x);
  if (const auto* group = review.group())
    return {{},
            "has no JSON form: " + std::string{group->full_name()}
                + " is a group"};
  std::unique_ptr<pb::Message> copy;
  if (review.has_bad_string()) {
    copy.reset(x.New());
    copy->CopyFrom(x);
    review.look_at(*copy);
  }
  std::string text;
  auto status = print_json(copy ? *copy : x, options, text);
  if (!status.ok())
    return {{}, "has no JSON form: " + std::string{status.message()}};
  return {std::move(text), review.remark()};
}

} // namespace troupe
