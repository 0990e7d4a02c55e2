#include <troupe/runtime/http/json/json_shape.hpp>

#include <set>
#include <vector>

#include <nlohmann/json.hpp>

#include <troupe/cluster/text.hpp>

namespace troupe::http {

namespace {

namespace pb = google::protobuf;

const pb::FieldDescriptor* field_named(const pb::Descriptor& type,
                                       const std::string& name) {
  for (int i = 0; i < type.field_count(); ++i)
    if (type.field(i)->json_name() == name)
      return type.field(i);
  return type.FindFieldByName(name);
}

bool is_well_known(const pb::FieldDescriptor& field) {
  auto* file = field.message_type() ? field.message_type()->file()
               : field.enum_type()  ? field.enum_type()->file()
                                    : nullptr;
  return file && file->package() == "google.protobuf";
}

bool takes_null(const pb::FieldDescriptor& field) {
  return is_well_known(field)
         && (field.enum_type() || field.message_type()->name() == "Value");
}

class shape_checker final : public nlohmann::json_sax<nlohmann::json> {
public:
  shape_checker(const pb::Descriptor& root, repeated_names names)
      : root_(root), names_(names) {}

  bool null() override {
    return !is_element() || takes_null(*field())
           || refuse("has a null among its elements");
  }
  bool string(string_t& text) override {
    return !field() || field()->type() != pb::FieldDescriptor::TYPE_BOOL
           || text == "true" || text == "false"
           || refuse("takes true or false");
  }
  bool start_array(std::size_t) override {
    if (is_element() && !is_well_known(*field()))
      return refuse("has a list among its elements");
    open_.push_back({.field = field() && field()->is_repeated() && !is_element()
                                  ? field()
                                  : nullptr});
    return true;
  }
  bool start_object(std::size_t) override {
    auto* outer = field();
    if (open_.empty())
      open_.push_back({.message = root_.file()->package() == "google.protobuf"
                                      ? nullptr
                                      : &root_});
    else if (outer && outer->is_map())
      open_.push_back({.field = outer->message_type()->map_value()});
    else
      open_.push_back({.message = outer && !is_well_known(*outer)
                                      ? outer->message_type()
                                      : nullptr});
    return true;
  }
  bool key(string_t& name) override {
    auto& object = open_.back();
    auto identity = name;
    if (object.message)
      if ((object.field = field_named(*object.message, name)))
        identity = object.field->name();
    if (names_ == repeated_names::last_wins
        || object.names.insert(std::move(identity)).second)
      return true;
    fault = "'" + for_people(name, 100) + "' is given twice";
    return false;
  }
  bool end_object() override { return end_array(); }
  bool end_array() override {
    open_.pop_back();
    return true;
  }

  bool boolean(bool) override { return true; }
  bool number_integer(number_integer_t) override { return true; }
  bool number_unsigned(number_unsigned_t) override { return true; }
  bool number_float(number_float_t, const string_t&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool parse_error(std::size_t, const std::string&,
                   const nlohmann::detail::exception&) override {
    return false;
  }

  std::string fault;

private:
  /// A message, a list or a map; with neither pointer, anything.
  struct container {
    const pb::Descriptor* message = nullptr;
    const pb::FieldDescriptor* field = nullptr; // of the next value
    std::set<std::string> names{};
  };

  const pb::FieldDescriptor* field() const {
    return open_.empty() ? nullptr : open_.back().field;
  }
  bool is_element() const { return field() && !open_.back().message; }
  bool refuse(const char* why) {
    fault = "the field " + std::string{field()->full_name()} + ' ' + why;
    return false;
  }

  const pb::Descriptor& root_;
  const repeated_names names_;
  std::vector<container> open_;
};

} // namespace

std::string find_wrong_shape(const pb::Descriptor& type, std::string_view json,
                             repeated_names names) {
  shape_checker checker{type, names};
  nlohmann::json::sax_parse(json.begin(), json.end(), &checker);
  return checker.fault;
}

} // namespace troupe::http
