#include <troupe/cluster/protocol/frame_reader.hpp>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::protocol {

namespace {

failure malformed(std::string text) {
  return {errc::malformed_message, std::move(text), {}};
}

failure check_size(errc code, std::string_view subject, const std::string& text,
                   std::size_t limit) {
  return text.size() > limit
             ? entities::limit_exceeded(code, subject, text.size(), limit)
             : failure{};
}

failure check_key(std::string_view subject, const std::string& key) {
  return check_size(errc::key_too_long, subject, key, entities::key_bytes_max);
}

failure check_type(const std::string& type) {
  return type.empty() || type.size() > name_bytes_max
             ? malformed("a type name must have 1 to 255 bytes")
             : failure{};
}

failure check_call(const v1::Call& call) {
  if (auto why = check_type(call.type()))
    return why;
  if (auto why = check_key("a key", call.key()))
    return why;
  if (auto why = check_key("an idempotency key", call.idempotency_key()))
    return why;
  return check_size(errc::message_too_large, "a payload", call.payload(),
                    entities::value_bytes_max);
}

failure check_batch(const v1::Batch& batch) {
  // Hosts take a batch with modulus 0 for the transfers of a split.
  if (batch.partition() >= batch.modulus())
    return malformed("the partition of a batch must be below its modulus");
  if (batch.calls().empty())
    return malformed("a batch has no calls");
  std::uint64_t last = 0;
  for (auto& call : batch.calls()) {
    if (call.number() <= last)
      return malformed("the call numbers of a batch must ascend from 1");
    last = call.number();
    // Another partition would run a second copy of the entity. [INV-CLIENT-2]
    if (hash_of(call.key()) % batch.modulus() != batch.partition())
      return malformed("a key does not belong to the partition of its batch");
    if (auto why = check_call(call))
      return why;
  }
  return {};
}

failure check_request(const v1::Request& request) {
  if (request.region().size() > name_bytes_max)
    return malformed("a region name has more than 255 bytes");
  if (request.has_batch())
    return check_batch(request.batch());
  if (request.has_watch())
    return check_key("a key", request.watch().key());
  if (request.has_subscribe()) // the node answers other limits with an error
    return check_type(request.subscribe().type());
  if (!request.has_invoke())
    return {}; // the kinds of later releases get an error response
  std::chrono::milliseconds timeout{request.invoke().timeout_ms()};
  if (timeout.count() == 0 || timeout > entities::timeout_max)
    return malformed("timeout_ms must be 1 to 600000");
  return check_call(request.invoke().call());
}

} // namespace

failure frame_reader::read(std::string_view bytes, v1::ClientFrame& frame) {
  if (bytes.size() > client_frame_bytes_max)
    return entities::limit_exceeded(errc::message_too_large, "the frame",
                                    bytes.size(), client_frame_bytes_max);
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return malformed("the frame is not a troupe.v1.ClientFrame");
  if (frame.client_id().size() != (client_id_.empty() ? client_id_bytes : 0))
    return malformed("the first frame, and no other, must have a client_id of "
                     "16 bytes");
  if (static_cast<std::size_t>(frame.requests_size()) > open_requests_max)
    return malformed("a frame has more than 16384 requests");
  auto last = last_request_;
  for (auto& request : frame.requests()) {
    if (request.id() <= last)
      return malformed("request ids must ascend from 1");
    last = request.id();
    if (auto why = check_request(request))
      return why;
  }
  if (client_id_.empty())
    client_id_ = frame.client_id();
  last_request_ = last;
  return {};
}

} // namespace troupe::protocol
