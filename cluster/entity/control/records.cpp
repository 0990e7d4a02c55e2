// Imports and erases an entity's records.
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/host/control_call.hpp>

namespace troupe::entities {

static errc store_record(turn& current, std::string_view request) {
  using std::chrono::milliseconds;
  proto::EntityRecord record;
  if (!record.ParseFromString(std::string{request}))
    throw handler_refusal{
        {errc::malformed_message, "the record is malformed", {}}};
  auto value = std::move(*record.mutable_value());
  if (auto& entry = record.entry(); record.has_entry()) {
    current.maps().put(
        {entry.map(), static_cast<key_kind>(entry.key_kind()), record.type()},
        entry.key(), std::move(value));
  } else if (auto& at = record.timer(); record.has_timer()) {
    current.set_timer(at.name(), wall_time{milliseconds{at.due_ms()}},
                      milliseconds{at.period_ms()}, record.type(),
                      std::move(value));
  } else if (record.has_piece()) {
    throw handler_refusal{{errc::message_too_large,
                           "only an entity type with objects takes pieces",
                           {}}};
  } else {
    current.edited = true;
    current.new_state = std::move(value);
  }
  return errc::none;
}

// No handler of the entity publishes this change.
static void interrupt_subscribers(host_parts& host, std::string_view key) {
  if (auto* table = host.context.environment.topic_table)
    table->interrupt(key);
}

control_reply import_record(host_parts& host, const batch_item& call) {
  static constexpr method import{
      .request_type = import_type, .reply_type = {}, .handler = store_record};
  interrupt_subscribers(host, call.key);
  if (auto record =
          host.transfers ? request_of<proto::EntityRecord>(call) : std::nullopt;
      record && !record->has_entry() && !record->has_timer()) {
    auto why = host.transfers->import_record(call.key, *record);
    return {why.code, why.detail};
  }
  return host.handlers.call(call, &import);
}

// The host records the reply under the call's idempotency key.
control_reply claim_key(host_parts& host, const batch_item&) {
  control_reply reply;
  reply.type = claim_reply_type(host.context.release);
  return reply;
}

// A probe runs only after its call, whose reply would have left by now, unless
// it has started a transaction that does not hold the entity. [INV-JOB-2]
control_reply answer_probe(host_parts& host, const batch_item& probe) {
  auto& receipts = host.data.receipts();
  auto prefix = joined_fields(probe.key);
  for (auto next = receipts.keys().lower_bound(prefix);
       next != receipts.keys().end() && next->first.starts_with(prefix);
       ++next) {
    open_step step{receipts, next->first};
    if (batch_item caller; caller.read(step.record.caller)
                           && caller.idempotency_key == probe.payload)
      return {};
  }
  return call_is_lost;
}

control_reply erase_entity(host_parts& host, const batch_item& call) {
  interrupt_subscribers(host, call.key);
  host.handlers.erase(call.key);
  return {};
}

} // namespace troupe::entities
