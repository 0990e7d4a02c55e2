#include <troupe/nats/message_form.hpp>

#include <algorithm>
#include <cstdlib>
#include <locale>
#include <span>
#include <variant>

#include <boost/algorithm/string/predicate.hpp>
#include <caf/type_nr.hpp>

#include <troupe/actors/payload/format.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/writer.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe::nats {

namespace {

struct known_headers {
  std::string_view key, type, content_type, traceparent, tracestate;

  // Some clients write names as HTTP does.
  std::string_view* named(std::string_view name) {
    using boost::algorithm::iequals;
    const auto& ascii = std::locale::classic();
    return iequals(name, "troupe-key", ascii)     ? &key
           : iequals(name, "troupe-type", ascii)  ? &type
           : iequals(name, "content-type", ascii) ? &content_type
           : iequals(name, "traceparent", ascii)  ? &traceparent
           : iequals(name, "tracestate", ascii)   ? &tracestate
                                                  : nullptr;
  }
};

// The library knows no empty header: it takes the next line for its value. If
// there is no next line, the first call fails, and the second finds the others.
known_headers headers_of(natsMsg* what) {
  const char** names = nullptr;
  int count = 0;
  if (natsMsgHeader_Keys(what, &names, &count) == NATS_PROTOCOL_ERROR)
    natsMsgHeader_Keys(what, &names, &count);
  known_headers out, swallowed;
  for (const char* name : std::span{names, static_cast<std::size_t>(count)}) {
    const char* value = nullptr;
    if (natsMsgHeader_Get(what, name, &value) != NATS_OK || !value)
      continue;
    std::string_view text{value};
    auto colon = text.find(": ");
    if (auto* next = colon != text.npos ? swallowed.named(text.substr(0, colon))
                                        : nullptr)
      *next = trimmed(text.substr(colon + 1));
    else if (auto* to = out.named(name))
      *to = text;
  }
  std::free(names);
  auto either = [](auto first, auto other) {
    return first.empty() ? other : first;
  };
  return {either(out.key, swallowed.key), either(out.type, swallowed.type),
          either(out.content_type, swallowed.content_type),
          either(out.traceparent, swallowed.traceparent),
          either(out.tracestate, swallowed.tracestate)};
}

} // namespace

static bool is_json(std::string_view content_type) {
  auto name = trimmed(content_type.substr(0, content_type.find(';')));
  return boost::algorithm::iequals(name, "application/json");
}

// What is wrong with messages that go on all the same: once a minute.
static complaints& oddities() {
  static complaints all;
  return all;
}

bool fits_header(std::string_view key) {
  auto colon = key.find(": ");
  return std::ranges::none_of(key, [](unsigned char c) { return c < 0x20; })
         && trimmed(key) == key
         && (colon == key.npos || !known_headers{}.named(key.substr(0, colon)));
}

std::optional<std::string> key_of(natsMsg* what, const subject_pattern& by) {
  auto key = by.key_of(natsMsg_GetSubject(what));
  if (key && !by.has_key())
    *key = headers_of(what).key;
  if (key && key->empty() && oddities().add(by.filter(), "no key"))
    logger().warn(
        "a message of '{}' has no header troupe-key: its key is empty",
        for_people(natsMsg_GetSubject(what), 200));
  return key;
}

static void append_body(natsMsg* what, const known_headers& said,
                        std::string_view type, std::string& to) {
  if (!said.type.empty())
    type = said.type;
  bool json = is_json(said.content_type);
  std::string_view data{natsMsg_GetData(what),
                        static_cast<std::size_t>(natsMsg_GetDataLength(what))};
  payload_writer out{to};
  out.write_varint(1); // element
  if (type.empty()) {
    std::string text{data};
    out.write_byte(static_cast<std::uint8_t>(element_kind::builtin));
    out.write_varint(caf::type_nr<std::string>::value);
    auto mark = out.size();
    (void)out(text); // into memory
    out.write_size_at(mark);
    return;
  }
  out.write_byte(static_cast<std::uint8_t>(element_kind::protobuf));
  if (json && !data.empty()) {
    auto read = message_from_json(type, data);
    if (auto* message = std::get_if<0>(&read)) {
      (void)out.write(**message);
      return;
    }
    if (auto& why = std::get<1>(read).text; oddities().add(type, "json"))
      logger().warn("a message of '{}' is not a valid {}: {}",
                    for_people(natsMsg_GetSubject(what), 200),
                    for_people(type, 200), for_people(why));
    data = "\xff"; // of no type; much text could be read as some message
  }
  out.write_text(type);
  out.write_text(data);
}

trace_context append_payload(natsMsg* what, std::string_view type,
                             std::string& to) {
  auto said = headers_of(what);
  append_body(what, said, type, to);
  return trace_context{said.traceparent, said.tracestate};
}

natsMsg* make_message(const std::string& subject,
                      const outgoing_message& what) {
  natsMsg* out = nullptr;
  if (natsMsg_Create(&out, subject.c_str(), nullptr, what.data.data(),
                     static_cast<int>(what.data.size()))
      != NATS_OK)
    return nullptr;
  if (!what.type.empty())
    natsMsgHeader_Set(out, "troupe-type", what.type.c_str());
  if (what.json)
    natsMsgHeader_Set(out, "content-type", "application/json");
  for (auto [name, value] : {std::pair{"traceparent", what.trace.traceparent()},
                             {"tracestate", what.trace.tracestate()}})
    if (!value.empty())
      natsMsgHeader_Set(out, name, std::string{value}.c_str());
  return out;
}

failure write_payload(const google::protobuf::Message& from, bool json,
                      outgoing_message& to) {
  to.type = from.GetTypeName();
  to.json = json;
  if (!json) {
    to.data = from.SerializePartialAsString();
    if (to.data.empty() && from.ByteSizeLong() > 0)
      return {errc::message_too_large, to.type + " has more than 2 GiB", {}};
    return {};
  }
  auto text = message_to_json(from);
  if (auto* why = std::get_if<payload_error>(&text))
    return {errc::malformed_message, why->text, {}};
  to.data = std::move(std::get<std::string>(text));
  return {};
}

failure write_payload(const caf::type_erased_tuple& from, std::size_t pos,
                      bool json, outgoing_message& to) {
  if (from.match_element<std::string>(pos)) {
    to.data = from.get_as<std::string>(pos);
    return {};
  }
  const auto* message = as_protobuf(from, pos);
  if (!message)
    return {errc::malformed_message,
            "a NATS payload must be a protobuf message or a std::string",
            {}};
  return write_payload(*message, json, to);
}

bool is_marker(natsMsg* message) {
  const char* reason = nullptr;
  return natsMsgHeader_Get(message, "Nats-Marker-Reason", &reason) == NATS_OK;
}

} // namespace troupe::nats
