#include <troupe/cluster/protocol/batch_codec.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/control.hpp>

namespace troupe::protocol {

using entities::item_result;

// The id of a node's own client begins with the node's id, which is not 0.
static std::string cursor_name(const batch_origin& origin) {
  return entities::joined_fields(0, origin.caller, origin.client_id);
}

std::string to_host_batch(const v1::Batch& batch, int count,
                          const batch_origin& origin) {
  auto client = cursor_name(origin);
  wall_time oldest{std::chrono::milliseconds{batch.oldest_call_ms()}};
  std::string out;
  out.reserve(64 * static_cast<std::size_t>(count + 1));
  entities::batch_header{batch.modulus(), client, std::max(oldest, wall_time{}),
                         origin.now}
      .write(out);
  for (int i = 0; i < count; ++i) {
    auto& call = batch.calls(i);
    entities::batch_item item{.number = {0, call.number()},
                              .key = call.key(),
                              .type = call.type(),
                              .payload = call.payload()};
    if (item.type == erase_type) {
      item.kind = entities::item_kind::control;
      item.type = entities::erase_type;
    }
    auto key =
        entities::scoped_idempotency_key(call.idempotency_key(), origin.caller);
    if (!key.empty()) {
      item.idempotency_key = key;
      item.fingerprint = origin.fingerprint(item.type, item.payload);
    }
    if (origin.with_deadlines) {
      item.timeout_ms = call.timeout_ms();
      item.left_ms = std::min(call.left_ms(), call.timeout_ms());
    }
    auto trace = trace_of(call);
    item.trace = trace.packed();
    item.write(out);
  }
  return out;
}

std::string release_batch(std::uint32_t modulus, const batch_origin& origin) {
  std::string out;
  entities::batch_header{modulus, cursor_name(origin), origin.now, origin.now}
      .write(out);
  entities::batch_item{.kind = entities::item_kind::control,
                       .type = entities::release_type}
      .write(out);
  return out;
}

bool from_host_reply(std::string_view reply, v1::Results& to) {
  do {
    item_result one;
    if (!one.read(reply))
      return false;
    auto& added = *to.add_results();
    added.set_not_run(one.state == item_result::status::not_run);
    write_result(one.result, added);
  } while (!reply.empty());
  return true;
}

failure read_idempotency_key(const v1::Invoke& invoke,
                             const batch_origin& origin, std::string& to) {
  auto& call = invoke.call();
  to = entities::scoped_idempotency_key(call.idempotency_key(), origin.caller);
  if (!to.empty() || call.number() == 0)
    return {};
  // The records of an earlier attempt may have expired. [INV-ENTITY-7]
  if (wall_time{std::chrono::milliseconds{invoke.made_at_ms()}}
      < origin.now - entities::retry_window)
    return {errc::expired, "the call is too old to deduplicate", {}};
  // A derived key continues with the name of a region, which is not empty.
  to = entities::joined_fields('t', 0, origin.caller, origin.client_id,
                               call.number());
  return {};
}

bool owns_ticket(std::string_view text, const batch_origin& origin) {
  entities::ticket named;
  auto& key = named.idempotency_key;
  return named.read(text)
         && (key.starts_with(entities::deferral_scope(cursor_name(origin)))
             || key
                    == entities::scoped_idempotency_key(
                        entities::idempotency_text(key), origin.caller));
}

void set_trace(const trace_context& trace, v1::Call& to) {
  if (!trace)
    return;
  to.set_traceparent(std::string{trace.traceparent()});
  to.set_tracestate(std::string{trace.tracestate()});
}

void from_dispatcher_batch(std::string_view batch, v1::Batch& to) {
  entities::batch_header header;
  bool is_valid = header.read(batch);
  TROUPE_ASSERT(is_valid, "the dispatcher's batch has no header");
  to.set_modulus(header.modulus);
  to.set_oldest_call_ms(header.oldest_call.time_since_epoch().count());
  for (entities::batch_item item; item.read(batch);) {
    auto& call = *to.add_calls();
    call.set_number(item.number.counter);
    call.set_key(item.key.data(), item.key.size());
    call.set_type(item.type.data(), item.type.size());
    if (!item.payload.empty())
      call.set_payload(item.payload.data(), item.payload.size());
    if (auto key = entities::idempotency_text(item.idempotency_key);
        !key.empty())
      call.set_idempotency_key(key.data(), key.size());
    call.set_timeout_ms(item.timeout_ms);
    call.set_left_ms(item.left_ms);
    set_trace(trace_context::unpack(item.trace), call);
  }
}

std::string to_dispatcher_reply(const v1::Results& results) {
  std::string reply;
  for (auto& one : results.results())
    item_result{one.not_run() && one.has_error() ? item_result::status::not_run
                                                 : item_result::status::final,
                outcome_of(one)}
        .write(reply);
  return reply;
}

} // namespace troupe::protocol
