#include <troupe/runtime/http/json/record_lines.hpp>

#include <algorithm>
#include <array>
#include <charconv>

#include <boost/algorithm/hex.hpp>
#include <nlohmann/json.hpp>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

namespace troupe::http {

namespace {

using entities::key_kind;

constexpr std::array<std::string_view, 3> key_kind_names{"string", "int",
                                                         "uint"};

// JSON cannot express every message: it loses the sign of a zero, for example.
bool is_exact(const std::string& json, const std::string& type,
              const std::string& canonical) {
  // An import limits the size and the depth of a line.
  if (json.size() > 4 * entities::value_bytes_max
      || check_json('[' + json + ']'))
    return false;
  auto bytes = proto_from_json(type, json);
  return bytes
         && (*bytes == canonical || canonical_bytes(type, *bytes) == canonical);
}

struct record_writer {
  void add(const std::string& name, const std::string& json_text) {
    line += (line.empty() ? "{\"" : ",\"") + name + "\":" + json_text;
  }
  void add_hex(const std::string& name, const std::string& bytes) {
    add(name + "_hex", '"' + boost::algorithm::hex_lower(bytes) + '"');
  }
  void add_text(const std::string& name, const std::string& text) try {
    add(name, nlohmann::json(text).dump());
  } catch (const nlohmann::json::type_error&) { // not UTF-8
    add_hex(name, text);
  }
  void add_message(const std::string& name, const proto::EntityRecord& record) {
    // Equal messages get equal lines, whatever the order of their maps.
    auto bytes = canonical_bytes(record.type(), record.value());
    auto form = proto_to_json(record.type(), bytes);
    if (form.text && form.remark.empty()
        && is_exact(*form.text, record.type(), bytes))
      add(name, *form.text);
    else
      add_hex(name, record.value());
  }
  void add_entry(const proto::EntityRecord::Entry& entry) {
    add_text("map", entry.map());
    add_text("entry_type", std::string{key_kind_names.at(entry.key_kind())});
    // Numbers are quoted, because many tools round large ones.
    add_text("entry", key_text(entry));
  }

  std::string line;
};

/// Takes fields off a record. Throws `std::invalid_argument`.
class record_reader {
public:
  explicit record_reader(const json_members& members) {
    for (auto& [name, value] : members)
      if (!fields_.emplace(snake_case(name), value).second)
        refuse(name, "is given twice");
  }

  bool has(const std::string& name) const {
    return fields_.contains(name) || fields_.contains(name + "_hex");
  }

  /// A whole number counts as its digits.
  std::string text(const std::string& name) {
    if (fields_.contains(name + "_hex"))
      return unhex(name + "_hex");
    auto raw = take(name);
    auto value = nlohmann::json::parse(raw, nullptr, false);
    if (value.is_number_float()) // as in a message, 5.0 is a whole number
      if (auto point = raw.find('.');
          point != raw.npos && raw.find_first_not_of('0', point + 1) == raw.npos
          && name.ends_with("_ms"))
        return std::string{raw.substr(0, point)};
    if (!value.is_string() && !value.is_number_integer())
      refuse(name, "must be a string or a whole number");
    return value.is_string() ? value.get<std::string>() : std::string{raw};
  }

  template <class T>
  T number(const std::string& name, T max = std::numeric_limits<T>::max()) {
    auto digits = text(name);
    T value = 0;
    auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (error != std::errc{} || end != digits.data() + digits.size()
        || value > max)
      refuse(name, "is not a whole number in its range");
    return value;
  }

  std::string message(const std::string& name, const std::string& type) {
    if (fields_.contains(name + "_hex")) {
      auto bytes = unhex(name + "_hex");
      if (is_unreadable(type, bytes))
        refuse(name + "_hex", ("is not a valid " + type).c_str());
      return bytes;
    }
    auto bytes = proto_from_json(type, take(name), repeated_names::are_refused);
    if (!bytes)
      throw std::invalid_argument{bytes.error().detail};
    return canonical_bytes(type, *bytes); // without the defaults inside an Any
  }

  void read_entry(proto::EntityRecord::Entry& entry) {
    entry.set_map(text("map"));
    auto found = std::ranges::find(key_kind_names, text("entry_type"));
    if (found == key_kind_names.end())
      refuse("entry_type", "must be string, int or uint");
    entry.set_key_kind(
        static_cast<std::uint32_t>(found - key_kind_names.begin()));
    auto kind = static_cast<key_kind>(entry.key_kind());
    entry.set_key(kind == key_kind::text ? text("entry")
                  : kind == key_kind::signed_number
                      ? entities::ordered_key(number<std::int64_t>("entry"))
                      : entities::ordered_key(number<std::uint64_t>("entry")));
  }

  void read_timer(proto::EntityRecord::Timer& timer) {
    constexpr std::uint64_t period_max = 1ull << 46; // 2,000 years
    timer.set_name(text("timer"));
    if (has("period_ms"))
      timer.set_period_ms(
          static_cast<std::int64_t>(number("period_ms", period_max)));
    timer.set_due_ms(std::max<std::int64_t>(0, number<std::int64_t>("due_ms")));
  }

  void read_piece(proto::EntityRecord& record) {
    auto& piece = *record.mutable_piece();
    piece.set_offset(number<std::uint64_t>("offset"));
    piece.set_total(number<std::uint64_t>("total"));
    piece.set_checksum(number<std::uint64_t>("checksum"));
    record.set_type(text("type"));
    record.set_value(text("piece"));
  }

  void check_end() const {
    if (!fields_.empty())
      refuse(fields_.begin()->first, "does not belong in this record");
  }

private:
  [[noreturn]] static void refuse(const std::string& name, const char* why) {
    throw std::invalid_argument{"the field '" + for_people(name, 100) + "' "
                                + why};
  }

  static std::string snake_case(const std::string& name) {
    std::string converted;
    for (char c : name)
      if (c >= 'A' && c <= 'Z')
        converted += {'_', static_cast<char>(c - 'A' + 'a')};
      else
        converted += c;
    return converted;
  }

  std::string_view take(const std::string& name) {
    auto field = fields_.extract(name);
    if (!field)
      refuse(name, "is missing");
    return field.mapped();
  }

  std::string unhex(const std::string& name) try {
    return boost::algorithm::unhex(text(name));
  } catch (const boost::algorithm::hex_decode_error&) {
    refuse(name, "is not hexadecimal");
  }

  json_members fields_;
};

} // namespace

std::string key_text(const proto::EntityRecord::Entry& entry) {
  auto kind = static_cast<key_kind>(entry.key_kind());
  return kind == key_kind::text ? entry.key()
         : kind == key_kind::signed_number
             ? std::to_string(
                 entities::ordered_number<std::int64_t>(entry.key()))
             : std::to_string(
                 entities::ordered_number<std::uint64_t>(entry.key()));
}

std::string line_of(const proto::EntityRecord& record) {
  record_writer out;
  out.add_text("key", record.key());
  if (auto& piece = record.piece(); record.has_piece()) {
    out.add_text("type", record.type());
    out.add("offset", std::to_string(piece.offset()));
    out.add("total", std::to_string(piece.total()));
    out.add_text("checksum", std::to_string(piece.checksum()));
    out.add_hex("piece", record.value());
    return out.line + "}\n";
  }
  if (record.has_entry()) {
    out.add_entry(record.entry());
  } else if (record.has_timer()) {
    out.add_text("timer", record.timer().name());
    out.add("due_ms", std::to_string(record.timer().due_ms()));
    out.add("period_ms", std::to_string(record.timer().period_ms()));
  }
  bool is_state = !record.has_entry() && !record.has_timer();
  if (!is_state)
    out.add_text("type", record.type());
  out.add_message(is_state ? "state" : "value", record);
  return out.line + "}\n";
}

result<proto::EntityRecord> parse_record(std::string_view line,
                                         const std::string& state_type) try {
  auto members = split_json_object(line);
  if (!members)
    return members.error();
  record_reader in{*members};
  proto::EntityRecord record;
  record.set_key(in.text("key"));
  if (in.has("piece")) {
    in.read_piece(record);
    in.check_end();
    if (record.type() != state_type)
      throw std::invalid_argument{"the piece is no part of a " + state_type};
    return record;
  }
  if (in.has("map"))
    in.read_entry(*record.mutable_entry());
  else if (in.has("timer"))
    in.read_timer(*record.mutable_timer());
  bool is_state = !record.has_entry() && !record.has_timer();
  record.set_type(is_state ? state_type : in.text("type"));
  record.set_value(in.message(is_state ? "state" : "value", record.type()));
  in.check_end();
  return record;
} catch (const std::invalid_argument& error) {
  return api_error{api_errc::malformed, error.what()};
}

std::optional<record_subject> subject_of(std::string_view line) try {
  auto members = split_json_object(line);
  if (!members)
    return std::nullopt;
  record_reader in{*members};
  record_subject out{in.text("key")};
  if (proto::EntityRecord::Entry entry; in.has("map")) {
    in.read_entry(entry);
    out.part = 'e' + entry.SerializeAsString();
  } else if (proto::EntityRecord::Timer timer; in.has("timer")) {
    in.read_timer(timer);
    out.part = 't' + timer.name();
    out.due_ms = timer.due_ms();
  } else if (proto::EntityRecord record; in.has("piece")) {
    in.read_piece(record);
    auto& piece = record.piece();
    out.part = 'p' + piece.SerializeAsString();
    out.continues = piece.offset() + record.value().size() < piece.total();
  }
  return out;
} catch (const std::invalid_argument&) {
  return std::nullopt;
}

} // namespace troupe::http
