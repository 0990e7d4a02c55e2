// Messages that come over HTTP: to the owner and back.
#include <troupe/runtime/node/backend/message_service.hpp>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/map/unmet_wishes.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/message.pb.h>
#include <troupe/runtime/health/cluster_checks.hpp>
#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/node/backend/http_errors.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

namespace {

// 0: the region is not known, which `accept` says.
partition_id aimed_at(const region_plane* plane, const http::target& target) {
  if (auto* key = std::get_if<std::string>(&target))
    return plane ? plane->partition_for(*key) : 0;
  return std::get<partition_id>(target);
}

// A quarantined partition gets no owner by itself, and a parked one may wait
// for long: trying again is no help.
http::api_error explained(http::api_error why, errc code, const map_mirror& map,
                          const std::string& region, partition_id p) {
  if (code == errc::expired)
    if (auto known = map.find(region);
        known && p < known->partitions.size() && known->partitions[p].parked)
      return {why.code,
              "partition " + std::to_string(p) + " of region " + region
                  + " is parked: " + unmet_wishes{*known, map.nodes()}.of(p),
              "run troupectl health for advice"};
  if (code == errc::no_owner)
    if (auto known = map.find(region);
        known && wanted_by(known->settings.wants, p) == wished_elsewhere)
      return {why.code, why.detail,
              "send it to the process that runs partition "
                  + std::to_string(p)};
  if (code == errc::handler_failed)
    why.quote = why.detail;
  if (code != errc::quarantined)
    return why;
  auto known = map.find(region);
  if (!known || p >= known->partitions.size()
      || !route_of(known->partitions[p]).quarantined) // it was delegated
    return {why.code, "a partition is quarantined: " + why.detail,
            "run troupectl health for advice"};
  auto& a = known->partitions[p];
  if (a.awaits_restore()) {
    auto problem = health::make<health::restore_awaited>(region);
    return {why.code, problem.what, problem.step};
  }
  http::partition_row stuck;
  stuck.partition = p;
  stuck.suspended = a.containment ? a.containment->suspension : "";
  stuck.failure = a.failure ? *a.failure : "";
  stuck.state_on = map.name_of(a.source);
  auto problem = health::explain_stopped(region, stuck);
  return {why.code, problem.what, problem.step, problem.quote};
}

// An error of another category is the application's own reply.
errc result_of(const caf::message& content) {
  if (!content.match_elements<caf::error>())
    return errc::none;
  auto code = code_of(content.get_as<caf::error>(0));
  return code == errc::none ? errc::rejected : code;
}

// A message that has not begun is counted when it is dropped.
void abandon(data_plane& plane, const open_asks::ask& request,
             std::string why) {
  plane.stopwatches().stop(stopwatch_id(*request.who, caf::make_message_id(1)));
  if (auto* region = plane.find(request.region);
      region && request.sink().has_begun())
    region->meter->count_errors(errc::outcome_unknown);
  request.sink().fail(make_error(errc::outcome_unknown, std::move(why)));
}

http::send_reply with_answer(http::send_reply out,
                             const caf::message& content) {
  if (content.empty())
    return out;
  auto* reply = as_protobuf(content.content(), 0);
  if (!reply) {
    out.detail =
        "the response is not a protobuf message: "
        + for_people(in_words([&] { return to_string(content); }), 200);
    return out;
  }
  out.type = reply->GetTypeName();
  out.payload = reply->SerializePartialAsString();
  if (content.size() > 1)
    out.detail = "the response has " + std::to_string(content.size())
                 + " values: this is the first";
  return out;
}

} // namespace

// A partition may have delegated a request to an actor that outlives the node.
message_service::~message_service() {
  for (auto& one : asks_.until(boot_time::max()))
    one.sink().abandon();
}

bool message_service::is_singleton(const std::string& region) {
  auto* plane = view_.plane().find(region);
  return plane && plane->is_singleton();
}

errc message_service::accept(const std::string& region,
                             const http::target& target, encoded message,
                             time_limit limit, caf::strong_actor_ptr sink) {
  auto* plane = view_.plane().find(region);
  if (!plane)
    return errc::unknown_region;
  auto* named = std::get_if<std::string>(&target);
  auto mid = sink ? caf::make_message_id(1) : caf::make_message_id();
  return view_.plane().sender().accept_at(
      *plane, aimed_at(plane, target),
      typed_message{named ? std::string_view{*named} : "", message.type,
                    message.bytes, std::move(sink), mid, limit},
      nullptr);
}

std::vector<std::string>
message_service::path_of(const traced_answer& answer) const {
  std::vector<std::string> names;
  for (auto id : answer.path)
    names.push_back(node_.map.name_of(node_id{id}));
  return names;
}

void message_service::ask(const std::string& region, const http::target& target,
                          encoded message, std::chrono::milliseconds timeout,
                          trace_context trace, ask_sink::callback done) {
  if (!view_.plane().find(region))
    return done({caf::make_message(make_error(errc::unknown_region)), {}, {}});
  rare<tracing::span> span;
  if (auto* tracer = view_.plane().tracer();
      tracing::is_recorded_at_entry(tracer, trace))
    span = tracing::span{*tracer, trace, tracing::operation::call, region,
                         message.type};
  auto key = asks_.next(boot_now() + timeout);
  auto sink = make_plain_actor<ask_sink>(
      system_, view_.plane().cfg().self,
      [this, key, span, done = std::move(done)](traced_answer answer) {
        asks_.remove(key);
        // It was asked before anybody knew that there is no majority.
        auto& content = answer.content;
        if (content.match_elements<caf::error>()
            && code_of(content.get_as<caf::error>(0)) == errc::expired)
          if (auto lost = view_.cut_off())
            content =
                caf::make_message(make_error(errc::no_quorum, lost->detail));
        if (span)
          span->end(result_of(content));
        done(std::move(answer));
      });
  if (asks_.add(key, {sink, region}))
    node_.actors->tell(coordinator_wake{});
  trace_scope scope{trace};
  // What is refused the sink is told.
  accept(region, target, message, {key.first - timeout, key.first},
         std::move(sink));
}

std::optional<http::api_error>
message_service::cut_off(const std::string& region) const {
  auto lost = view_.cut_off();
  if (lost)
    if (auto known = node_.map.find(region);
        known && known->settings.keep_running)
      return std::nullopt;
  return lost;
}

std::optional<http::api_error>
message_service::refuse_if_cut_off(const std::string& region) {
  auto lost = cut_off(region);
  if (auto* plane = lost ? view_.plane().find(region) : nullptr)
    plane->meter->count_errors(errc::no_quorum);
  return lost;
}

void message_service::refuse_held(bool at_last) {
  auto self = view_.plane().cfg().self;
  view_.plane().sender().refuse_held(errc::stopping,
                                     [&](const region_plane&, const route& to) {
                                       return at_last || to.owner == self;
                                     });
  if (at_last)
    for (auto& one : asks_.until(boot_time::max()))
      one.sink().call_off(make_error(errc::stopping, "the node is stopping"));
}

void message_service::ticked(boot_time now, boot_time lease_end) {
  if (now >= lease_end)
    answer_if_cut_off();
  for (auto& one : asks_.until(now))
    if (!one.sink().call_off(make_error(
            errc::expired, std::string{why_too_late(errc::expired)})))
      abandon(view_.plane(), one,
              "no answer in time; the message may have been processed");
}

void message_service::answer_if_cut_off() {
  auto waiting = asks_.until(boot_time::max());
  std::map<std::string, std::optional<http::api_error>> lost; // by region
  for (auto& one : waiting)
    if (lost.count(one.region) == 0)
      lost[one.region] = cut_off(one.region);
  std::erase_if(lost, [](auto& kv) { return !kv.second; });
  if (lost.empty())
    return;
  view_.plane().sender().refuse_held(
      errc::no_quorum, [&](const region_plane& region, const route&) {
        return lost.count(region.name) != 0;
      });
  for (auto& one : waiting) {
    auto why = lost.find(one.region);
    if (why != lost.end()
        && !one.sink().call_off(
            make_error(errc::no_quorum, why->second->detail)))
      abandon(view_.plane(), one,
              why->second->detail + "; the message may have been processed");
  }
}

void message_service::ping(http::send_request request,
                           http::callback<http::ping_reply> done) {
  if (auto lost = cut_off(request.region))
    return done(*lost);
  auto p = aimed_at(view_.plane().find(request.region), request.target);
  ask(request.region, request.target,
      {proto::Ping::descriptor()->full_name(), {}}, request.timeout, {},
      [this, region = request.region, p, done](traced_answer answer) {
        auto& content = answer.content;
        if (content.match_elements<caf::error>()) {
          auto& err = content.get_as<caf::error>(0);
          return done(explained(to_api(err, system_), code_of(err), node_.map,
                                region, p));
        }
        http::ping_reply out;
        out.partition = p;
        auto path = path_of(answer);
        out.node = path.empty() ? "" : path.back();
        out.epoch = answer.at;
        out.hops = static_cast<std::uint32_t>(path.size());
        out.path = std::move(path);
        done(std::move(out));
      });
}

void message_service::send(http::send_request request,
                           http::callback<http::send_reply> done) {
  if (auto* entity = entity_type_of(request.region))
    return call_entity(*entity, entities::item_kind::call, std::move(request),
                       std::move(done));
  if (!find_message_type(request.type))
    return done(http::api_error{http::api_errc::unknown_type,
                                "no message type '" + request.type + "'"});
  encoded message{request.type, request.payload};
  if (auto lost = refuse_if_cut_off(request.region))
    return done(*lost);
  auto p = aimed_at(view_.plane().find(request.region), request.target);
  if (request.mode == http::send_mode::tell) {
    trace_scope scope{request.trace};
    auto why = accept(request.region, request.target, message);
    if (why != errc::none)
      return done(explained({to_api(why), "the message is not accepted: "
                                              + std::string{to_string(why)}},
                            why, node_.map, request.region, p));
    http::send_reply out;
    out.partition = p;
    return done(std::move(out));
  }
  ask(request.region, request.target, message, request.timeout,
      std::move(request.trace),
      [this, region = request.region, p, done](traced_answer answer) {
        auto& content = answer.content;
        if (content.match_elements<caf::error>()) {
          auto& err = content.get_as<caf::error>(0);
          return done(explained(to_api(err, system_), code_of(err), node_.map,
                                region, p));
        }
        http::send_reply out;
        out.partition = p;
        out.epoch = answer.at;
        auto path = path_of(answer);
        out.node = path.empty() ? "" : path.back();
        out.path = std::move(path);
        bool is_large =
            !content.empty() && bytes_of_values(content.content()) > 16 * 1024;
        auto reply = [done, out = std::move(out), content] {
          done(with_answer(out, content));
        };
        // JSON takes its time, and heartbeats may be waiting for this thread.
        if (is_large)
          system_.spawn(std::move(reply));
        else
          reply();
      });
}

} // namespace troupe
