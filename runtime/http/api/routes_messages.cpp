#include <troupe/actors/json/simple_json.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/api/schema.hpp>
#include <troupe/runtime/http/api/suggestions.hpp>
#include <troupe/runtime/http/json/message_reader.hpp>
#include <troupe/runtime/http/json/not_json.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

namespace troupe::http {

namespace {

api_error with_suggestion(api_backend& backend, const std::string& region,
                          const std::string& type, api_error error) {
  if (auto* node = backend.clients();
      node && error.code == api_errc::unknown_type)
    error.hint = suggest_type(*node, region, type);
  return error;
}

std::optional<api_error> read_json_payload(const api_call& call,
                                           std::string_view text,
                                           send_request& to) {
  auto payload = proto_from_json(to.type, text);
  if (payload) {
    to.payload = std::move(*payload);
    return std::nullopt;
  }
  auto error = payload.error();
  error.hint = suggest_field(to.type, text);
  return with_suggestion(call.backend, to.region, to.type, std::move(error));
}

bool read_simple_payload(std::string_view text, send_request& to) {
  auto payload = proto_from_simple_json(to.type, text);
  if (payload)
    to.payload = std::move(*payload);
  return payload.has_value();
}

/// The parts that do not come from the body.
result<send_request> begin_request(const api_call& call) {
  send_request out;
  out.region = call.args[0];
  out.idempotency_key = call.request.idempotency_key;
  out.caller = call.who.name();
  out.trace = call.request.trace;
  auto to = parse_target(call, out.region);
  auto timeout = parse_timeout(call);
  if (!to || !timeout)
    return to ? timeout.error() : to.error();
  out.timeout = *timeout;
  out.target = std::move(*to);
  return out;
}

pending post_ping(api_call& call, callback<ping_reply> done) {
  auto request = begin_request(call);
  if (!request)
    return request.error();
  call.backend.messages().ping(*request, redacting(call, std::move(done)));
  return request->timeout;
}

/// The body is the message itself, as JSON or protobuf.
result<send_request> parse_call(api_call& call, std::string type) {
  auto request = begin_request(call);
  if (!request)
    return request;
  request->type = std::move(type);
  if (call.request.is_protobuf) {
    if (auto error = check_protobuf(request->type, call.body))
      return with_suggestion(call.backend, request->region, request->type,
                             *error);
    request->payload = std::move(call.body);
    return request;
  }
  auto text = call.body.empty() ? "{}" : without_byte_order_mark(call.body);
  if (read_simple_payload(text, *request))
    return request;
  if (auto error = check_json(text))
    return *error;
  if (auto error = read_json_payload(call, text, *request))
    return *error;
  return request;
}

result<send_request> parse_send(api_call& call) {
  if (call.request.is_protobuf != call.query.contains("type"))
    return api_error{
        api_errc::malformed,
        "?type= and Content-Type: application/x-protobuf belong together",
        "give both, or name the type in a JSON body"};
  if (call.request.is_protobuf)
    return parse_call(call, call.query["type"]);
  auto request = begin_request(call);
  if (!request)
    return request;
  if (auto simple = read_simple_envelope(call.body)) {
    request->type = simple->type;
    if (read_simple_payload(simple->message, *request))
      return request;
  }
  auto body = read_body<send_body>(
      call.body, {.usage = "it takes type, message, timeout_ms and mode",
                  .quotes_values = true});
  if (!body)
    return body.error();
  if (!body->timeout_ms.text.empty()
      && !call.query.emplace("timeout_ms", body->timeout_ms.text).second)
    return api_error{api_errc::duplicate_parameter,
                     "timeout_ms is in both the query and the body",
                     "remove one of them"};
  auto timeout = parse_timeout(call);
  if (!timeout)
    return timeout.error();
  request->timeout = *timeout;
  request->type = std::move(body->type);
  request->mode = body->mode == "tell" ? send_mode::tell : send_mode::ask;
  if (body->message.text.empty())
    return api_error{api_errc::malformed, "the body has no \"message\"",
                     R"(send {"type": "package.Name", "message": {...}})"};
  if (auto error = read_json_payload(call, body->message.text, *request))
    return *error;
  return request;
}

api_answer send_answer(send_reply reply, send_mode mode) {
  if (!reply.type.empty()) {
    auto [text, remark] = proto_to_json(reply.type, reply.payload);
    reply.message.text = std::move(text).value_or("");
    if (!remark.empty())
      reply.detail = std::move(remark);
  }
  return {mode == send_mode::tell ? 202 : 200, to_line(reply)};
}

api_answer bare_answer(const send_reply& reply, bool as_protobuf) {
  api_answer out{200, "{}\n"};
  auto lack = reply.type.empty() ? reply.detail : "";
  if (as_protobuf) {
    out = {200, reply.payload, "application/x-protobuf"};
  } else if (!reply.type.empty()) {
    auto [text, remark] = proto_to_json(reply.type, reply.payload);
    out.body = text.value_or("") + '\n';
    lack = text ? "" : remark;
  }
  if (!lack.empty())
    return to_answer({api_errc::outcome_unknown,
                      "the message was processed, but " + lack,
                      "change the type of the reply"});
  if (!reply.type.empty())
    out.headers.emplace_back("Troupe-Type", reply.type);
  return out;
}

// The messages of troupe/proto/feed.proto can skip and reprocess a stream.
std::optional<api_error> check_type(const api_call& call,
                                    const std::string& type) {
  auto* own = is_own_type(type) ? find_descriptor(type) : nullptr;
  if (!own || own->file()->name() != "troupe/proto/feed.proto")
    return std::nullopt;
  auto refusal = refusal_of(call, role::admin);
  if (!refusal && !call.who.name().empty()) { // it is a command
    auto entry = judgement_of(call.request, call.who);
    entry.what += " with " + type;
    call.backend.judged(entry);
  }
  return refusal;
}

pending send_message(api_call& call, result<send_request> request, bool is_bare,
                     callback<api_reply> done) {
  auto error = request ? check_type(call, request->type) : request.error();
  if (!error && !request->idempotency_key.empty()
      && call.backend.messages().entity_state_type(request->region).empty())
    error = {
        api_errc::malformed,
        "Idempotency-Key needs an entity type that this node hosts or proxies",
        "ask such a node; for partition actors, remove the header, and put an "
        "ID for partition::once into the message"};
  if (error)
    return *error;
  auto timeout = request->timeout;
  callback<send_reply> answer = [done = std::move(done),
                                 &backend = call.backend,
                                 region = request->region, type = request->type,
                                 mode = request->mode, is_bare,
                                 as_protobuf = call.request.is_protobuf](
                                    result<send_reply> reply) {
    if (!reply)
      return done(with_suggestion(backend, region, type, reply.error()));
    // A large one would hold up the other connections of its thread.
    bool is_large = reply->payload.size() > 16 * 1024;
    auto render = [=, reply = std::move(*reply)]() mutable {
      return is_bare ? bare_answer(reply, as_protobuf)
                     : send_answer(std::move(reply), mode);
    };
    done(is_large ? api_reply{render()} : deferred_answer{std::move(render)});
  };
  call.backend.messages().send(std::move(*request),
                               redacting(call, std::move(answer)));
  return timeout;
}

pending post_send(api_call& call, callback<api_reply> done) {
  return send_message(call, parse_send(call), call.request.is_protobuf,
                      std::move(done));
}

pending post_call(api_call& call, callback<api_reply> done) {
  return send_message(call, parse_call(call, call.args[1]), true,
                      std::move(done));
}

} // namespace

std::vector<route> message_routes() {
  return {
      route("POST /v1/regions/{region}/ping?partition&key&timeout_ms",
            role::read, "ping", post_ping,
            "Makes a round trip to the owner of a key or partition."),
      route("POST /v1/regions/{region}/send?partition&key&timeout_ms&type",
            role::send, "send", post_send,
            "Sends a message to a key or partition and returns the reply.")
          .takes(body_type::of<send_body>())
          .returns(body_type::of<send_reply>())
          .or_status(202),
      route("POST /v1/regions/{region}/call/{type}?partition&key&timeout_ms",
            role::send, "call", post_call,
            "Sends the body as a message of this type. The response is the "
            "reply itself.")
          .takes({"application/json"})
          .returns({"application/json"}),
  };
}

} // namespace troupe::http
