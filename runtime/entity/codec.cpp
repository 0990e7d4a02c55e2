#include <troupe/runtime/entity/codec.hpp>

#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/client.pb.h>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/topic.pb.h>
#include <troupe/proto/view.pb.h>
#include <troupe/runtime/entity/indexes.hpp>

namespace troupe::entities {

// A message that is too large gets only its size, which the caller refuses.
void encode_unchecked(const google::protobuf::Message& message,
                      std::string& to) {
  to.resize(message.ByteSizeLong());
  if (to.size() <= value_bytes_max)
    (void)message.SerializeWithCachedSizesToArray(
        reinterpret_cast<std::uint8_t*>(to.data()));
}

void encode(const google::protobuf::Message& message, std::string& to) {
  encode_unchecked(message, to);
  if (to.size() > value_bytes_max)
    throw handler_refusal{limit_exceeded(errc::message_too_large,
                                         type_name_of(message), to.size(),
                                         value_bytes_max)};
  if (is_too_deep(to, message))
    throw handler_refusal{{errc::message_too_large,
                           type_name_of(message) + " is nested more than "
                               + std::to_string(protobuf_depth_max) + " deep",
                           {}}};
}

std::string encode(const google::protobuf::Message& message) {
  std::string bytes;
  encode(message, bytes);
  return bytes;
}

static bool is_unknown(const google::protobuf::Message& in,
                       const google::protobuf::FieldDescriptor& field,
                       int index) {
  auto& reader = *in.GetReflection();
  bool is_list = field.is_repeated();
  if (auto* values = field.enum_type())
    return !values->FindValueByNumber(
        is_list ? reader.GetRepeatedEnumValue(in, &field, index)
                : reader.GetEnumValue(in, &field));
  return has_unknown_fields(is_list
                                ? reader.GetRepeatedMessage(in, &field, index)
                                : reader.GetMessage(in, &field));
}

bool has_unknown_fields(const google::protobuf::Message& message) {
  auto& reader = *message.GetReflection();
  auto& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    auto& field = *type.field(i);
    if (!field.message_type() && !field.enum_type())
      continue;
    int count = field.is_repeated() ? reader.FieldSize(message, &field)
                                    : reader.HasField(message, &field);
    for (int index = 0; index < count; ++index)
      if (is_unknown(message, field, index))
        return true;
  }
  return !reader.GetUnknownFields(message).empty();
}

migration_progress decode_progress(std::string_view bytes) {
  proto::ViewReport report;
  decode(bytes, report);
  migration_progress out;
  for (auto& one : report.views())
    if (one.kind() == proto::ViewDefinition::KIND_MIGRATION)
      out = {one.complete() == report.partitions(), one.visited(),
             one.rejected(), one.error()};
  if (!report.missed().empty())
    out.error = "partition " + std::to_string(report.missed(0))
                + " did not answer: repeat the call";
  return out;
}

std::optional<leave_reason> decode_presence(std::string_view bytes,
                                            Address& address,
                                            std::string& request) {
  proto::PresenceChange change;
  decode(bytes, change);
  address = change.address();
  request = change.request();
  if (change.kind() == proto::PresenceChange::JOINED)
    return std::nullopt;
  return static_cast<leave_reason>(change.kind());
}

std::string encode_job(std::string_view region, std::string_view key,
                       const google::protobuf::Message& request,
                       wall_time now) {
  constexpr std::size_t reason_bytes = 8192; // a JobFailed has the request too
  proto::Job job;
  job.mutable_region()->assign(region);
  job.mutable_key()->assign(key);
  job.set_type(type_name_of(request));
  job.set_request(encode(request));
  job.set_made_at_ms(now.time_since_epoch().count());
  check_limit(errc::key_too_long, "the job's key", key.size(), key_bytes_max);
  check_limit(errc::message_too_large, "the job", job.request().size(),
              value_bytes_max - reason_bytes);
  return encode(job);
}

call find_call(std::string_view region, const find_request& request,
               std::string_view cursor) {
  v1::Find find;
  find.set_index(request.index);
  find.mutable_equal()->Add(request.equal.begin(), request.equal.end());
  if (request.at_least)
    find.set_at_least(*request.at_least);
  if (request.below)
    find.set_below(*request.below);
  if (request.prefix)
    find.set_prefix(*request.prefix);
  find.set_descending(request.descending);
  find.set_limit(request.limit);
  find.mutable_cursor()->assign(cursor);
  return {.kind = item_kind::control,
          .region = region,
          .type = find_type,
          .payload = find.SerializeAsString()};
}

scan_page<std::string> decode_page(std::string_view bytes) {
  proto::EntityPage page;
  decode(bytes, page);
  scan_page<std::string> out{{}, page.next()};
  for (int i = 0; i < page.keys_size(); ++i)
    out.entries.emplace_back(page.keys(i),
                             i < page.states_size() ? page.states(i) : "");
  return out;
}

void fail_procedure(procedure_port& port) try {
  throw;
} catch (const impossible_call& error) {
  port.abandon(error.what());
} catch (const handler_refusal& error) { // its reply exceeds a limit
  port.abandon(error.what());
} catch (const std::exception& error) {
  auto* failed = dynamic_cast<const call_error*>(&error);
  bool is_passed_on = failed
                      && (failed->code() == errc::rejected
                          || failed->code() == errc::outcome_unknown);
  // Any other exception is a bug in the procedure.
  port.finish({is_passed_on ? failed->code() : errc::handler_failed,
               {},
               for_people(error.what())});
} catch (...) {
  port.finish({errc::handler_failed, {}, "an exception without a text"});
}

} // namespace troupe::entities
