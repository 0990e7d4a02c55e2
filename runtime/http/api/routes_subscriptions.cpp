// Subscriptions of browsers, and the operator's view of all subscribers.
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/api/schema.hpp>
#include <troupe/runtime/http/api/suggestions.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

namespace troupe::http {

namespace {

result<v1::Subscribe> parse_subscription(api_call& call) {
  auto& region = call.args[0];
  v1::Subscribe out;
  out.set_type(std::string{call.param("type", "")});
  if (auto why =
          check_subscription(*call.backend.clients(), region, out.type()))
    return to_api(why);
  if (!call.query.contains("key")
      && !call.backend.messages().is_singleton(region))
    return api_error{api_errc::malformed, "the key is missing", "add ?key="};
  out.set_key(std::string{call.param("key", "")});
  auto text = call.param("message", "{}");
  if (auto error = check_json(text))
    return *error;
  auto payload = proto_from_json(out.type(), text);
  if (!payload)
    return api_error{payload.error().code, payload.error().detail,
                     suggest_field(out.type(), text)};
  out.set_payload(std::move(*payload));
  return out;
}

// It is a GET for the sake of EventSource, but it runs a handler.
result<item_stream> subscribe(api_call& call) {
  if (call.param("type", "").empty())
    return api_error{api_errc::malformed, "the type of the request is missing",
                     "add ?type="};
  if (call.request.from_other_site)
    return api_error{api_errc::cross_origin,
                     "a page of another site may not subscribe",
                     "serve the page and this route from the same origin"};
  if (auto refusal = refusal_of(call, role::data, call.args[0]))
    return *refusal;
  if (auto welcome = welcome_of(call); !welcome)
    return welcome.error();
  auto request = parse_subscription(call);
  if (!request)
    return request.error();
  return item_stream{call.args[0], std::move(*request),
                     call.request.is_reconnection};
}

subscriber_count view_of(const std::string& region,
                         const proto::TopicCount& sum, const caller& who) {
  subscriber_count out{region,
                       true,
                       sum.subscribers(),
                       sum.keys(),
                       sum.queued_bytes(),
                       {},
                       sum.unanswered()};
  for (auto& one : sum.largest()) {
    out.largest.push_back({one.key(), one.subscribers()});
    redact(who, region, out.largest.back().key);
  }
  return out;
}

pending count_subscribers(api_call& call, callback<subscriber_count> done) {
  auto& region = call.args[0];
  std::optional<std::string> key;
  if (call.query.contains("key")) {
    if (auto refusal = refusal_of(call, role::data, region))
      return *refusal;
    key = call.query.at("key");
  }
  if (auto welcome = welcome_of(call); !welcome)
    return welcome.error();
  v1::Schema schema;
  if (auto why = call.backend.clients()->schema(region, schema))
    return to_api(why);
  if (schema.subscriptions().empty())
    done(subscriber_count{region});
  else
    call.backend.clients()->count_subscribers(
        region, std::move(key),
        [region, who = call.who, done = std::move(done)](const auto& sum) {
          done(view_of(region, sum, who));
        });
  return call.limits.message_timeout;
}

} // namespace

std::vector<route> subscription_routes() {
  return {
      route("GET /v1/regions/{region}/subscribe?key&type!&message", role::send,
            "subscribe", subscribe,
            "Subscribes to a key, and streams its publications as server-sent "
            "events. Also needs `data`.")
          .returns({"text/event-stream"}),
      route("GET /v1/regions/{region}/subscribers?key", role::read,
            "countSubscribers", count_subscribers,
            "Counts the subscribers of a region or key. Keys need `data`."),
  };
}

} // namespace troupe::http
