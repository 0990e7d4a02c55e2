#include <troupe/actors/json/simple_json.hpp>
#include <troupe/runtime/http/json_body.hpp>
#include <troupe/runtime/http/not_json.hpp>
#include <troupe/runtime/http/proto_json.hpp>
#include <troupe/runtime/http/redaction.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/schema.hpp>
#include <troupe/runtime/http/suggestions.hpp>
#include <troupe/runtime/http/to_json.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

milliseconds post_ping(api_call& call, respond done) {
  auto refuse = [&](const api_error& error) {
    done(to_answer(error));
    return milliseconds{};
  };
  auto to = parse_target(call, call.args[0]);
  if (!to)
    return refuse(to.error());
  auto timeout = call.limits.message_timeout;
  if (auto i = call.query.find("timeout_ms"); i != call.query.end()) {
    auto asked = parse_timeout(call.limits, i->first, i->second);
    if (!asked)
      return refuse(asked.error());
    timeout = *asked;
  }
  call.backend.ping(
      {call.args[0], std::move(*to), timeout},
      redacting<ping_reply>(call, [done](result<ping_reply> x) {
        done(x ? api_answer{200, to_line(to_json(*x))} : to_answer(x.error()));
      }));
  return timeout;
}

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

/// The parts that do not come from the body.
result<send_request> begin_request(const api_call& call) {
  send_request out;
  out.region = call.args[0];
  out.idempotency_key = call.request.idempotency_key;
  out.caller = call.who.name();
  out.trace = call.request.trace;
  out.timeout = call.limits.message_timeout;
  auto to = parse_target(call, out.region);
  if (!to)
    return to.error();
  out.target = std::move(*to);
  return out;
}

/// The body is the message itself, as JSON or protobuf.
result<send_request> parse_call(api_call& call, std::string type) {
  auto request = begin_request(call);
  if (!request)
    return request;
  request->type = std::move(type);
  if (auto i = call.query.find("timeout_ms"); i != call.query.end()) {
    auto timeout = parse_timeout(call.limits, i->first, i->second);
    if (!timeout)
      return timeout.error();
    request->timeout = *timeout;
  }
  if (call.request.is_protobuf) {
    if (auto error = check_protobuf(request->type, call.body))
      return with_suggestion(call.backend, request->region, request->type,
                             *error);
    request->payload = std::move(call.body);
    return request;
  }
  auto text = call.body.empty() ? "{}" : without_mark(call.body);
  if (auto error = check_json(text))
    return *error;
  if (auto error = read_json_payload(call, text, *request))
    return *error;
  return request;
}

/// `{"type": "counter.Add", "message": {"by": 3}, "timeout_ms": 500,
/// "mode": "tell"}`, the latter two if wanted.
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
  auto& out = *request;
  auto members = split_json_object(call.body);
  if (!members)
    return members.error();
  for (auto& [name, raw] : *members)
    if (name != "type" && name != "message" && name != "timeout_ms"
        && name != "mode")
      return api_error{api_errc::malformed,
                       "the body has an unknown member \"" + name + '"',
                       "it takes type, message, timeout_ms and mode"};
  auto type = json_string(*members, "type");
  if (!type)
    return type.error();
  out.type = std::move(*type);
  if (auto i = call.query.find("timeout_ms"); i != call.query.end())
    if (!members->emplace(i->first, i->second).second)
      return api_error{api_errc::duplicate_parameter,
                       "timeout_ms is in both the query and the body",
                       "remove one of them"};
  if (auto i = members->find("timeout_ms"); i != members->end()) {
    auto timeout = parse_timeout(call.limits, i->first, i->second);
    if (!timeout)
      return timeout.error();
    out.timeout = *timeout;
  }
  if (auto i = members->find("mode"); i != members->end()) {
    if (i->second == "\"tell\"")
      out.mode = send_mode::tell;
    else if (i->second != "\"ask\"")
      return api_error{api_errc::malformed,
                       "\"mode\" is " + std::string(i->second),
                       "write \"ask\" or \"tell\""};
  }
  auto message = members->find("message");
  if (message == members->end())
    return api_error{api_errc::malformed, "the body has no \"message\"",
                     R"(send {"type": "package.Name", "message": {...}})"};
  if (auto error = read_json_payload(call, message->second, out))
    return *error;
  return request;
}

void append_text(std::string& to, const std::string& text) {
  if (is_plain_text(text))
    to.append(1, '"').append(text).append(1, '"');
  else
    to.append(to_line(text)).pop_back();
}

void append_name(std::string& to, const std::string& name) {
  name.empty() ? void(to += "null") : append_text(to, name);
}

/// The message is put in as protobuf wrote it, not parsed again.
api_answer send_answer(const send_reply& x, send_mode mode) {
  std::string message = "null";
  auto detail = x.detail;
  if (!x.type.empty()) {
    auto [text, remark] = proto_to_json(x.type, x.payload);
    if (text)
      message = std::move(*text);
    if (!remark.empty())
      detail = std::move(remark);
  }
  api_answer out{mode == send_mode::tell ? 202 : 200, {}};
  auto& body = out.body;
  body.reserve(message.size() + 160);
  append_name(body.append(R"({"type":)"), x.type);
  body.append(R"(,"message":)").append(message);
  append_name(body.append(R"(,"node":)"), x.node);
  body.append(R"(,"partition":)").append(std::to_string(x.partition));
  body.append(R"(,"epoch":)")
      .append(x.epoch ? std::to_string(x.epoch.value) : "null");
  body.append(R"(,"path":[)");
  for (auto& node : x.path)
    append_text(body.append(&node == x.path.data() ? "" : ","), node);
  body += ']';
  if (!detail.empty())
    append_text(body.append(R"(,"detail":)"), detail);
  body += "}\n";
  return out;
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

milliseconds send_message(api_call& call, result<send_request> request,
                          bool is_bare, respond done) {
  auto error = request ? check_type(call, request->type) : request.error();
  // The ignored key would be reported in `detail`, which a bare reply lacks.
  if (!error && is_bare && !request->idempotency_key.empty()
      && call.backend.entity_state_type(request->region).empty())
    error = {
        api_errc::malformed,
        "Idempotency-Key needs an entity type that this node hosts or proxies",
        "remove the header, or ask another node"};
  if (error) {
    done(to_answer(*error));
    return {};
  }
  auto timeout = request->timeout;
  callback<send_reply> answer = [done = std::move(done),
                                 &backend = call.backend,
                                 region = request->region, type = request->type,
                                 mode = request->mode, is_bare,
                                 as_protobuf = call.request.is_protobuf](
                                    const result<send_reply>& reply) {
    done(!reply
             ? to_answer(with_suggestion(backend, region, type, reply.error()))
         : is_bare ? bare_answer(*reply, as_protobuf)
                   : send_answer(*reply, mode));
  };
  call.backend.send(std::move(*request), redacting(call, std::move(answer)));
  return timeout;
}

milliseconds post_send(api_call& call, respond done) {
  return send_message(call, parse_send(call), call.request.is_protobuf,
                      std::move(done));
}

milliseconds post_call(api_call& call, respond done) {
  return send_message(call, parse_call(call, call.args[1]), true,
                      std::move(done));
}

} // namespace

std::span<const route> message_routes() {
  static const route table[] = {
      {"POST",
       "/v1/regions/{region}/ping",
       role::read,
       {"partition", "key", "timeout_ms"},
       post_ping,
       {"ping", "Makes a round trip to the owner of a key or partition.", "",
        200, "Ping"}},
      {"POST",
       "/v1/regions/{region}/send",
       role::send,
       {"partition", "key", "timeout_ms", "type"},
       post_send,
       {"send", "Sends a message to a key or partition and returns the reply.",
        "SendRequest", 200, "SendReply"}},
      {"POST",
       "/v1/regions/{region}/call/{type}",
       role::send,
       {"partition", "key", "timeout_ms"},
       post_call,
       {"call",
        "Sends the body as a message of this type. The response is the reply "
        "itself.",
        "application/json", 200, "application/json"}},
  };
  return table;
}

} // namespace troupe::http
