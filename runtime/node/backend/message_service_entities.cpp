// HTTP requests for entities become calls of this node's entity client.
#include <troupe/runtime/node/backend/message_service.hpp>

#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/cluster_checks.hpp>
#include <troupe/runtime/node/backend/http_errors.hpp>

namespace troupe {

// Each thread of the server flushes after its own requests.
static thread_local bool has_unflushed_calls = false;

// A call waits for a stopped partition until its timeout. A scan may have met
// any of them, and changes nothing.
static void add_cause(http::api_error& error, const map_mirror& map,
                      node_view& view, const std::string& name,
                      std::optional<partition_id> only) {
  auto region = map.find(name);
  if (!region)
    return;
  auto end = std::min<std::size_t>(only ? *only + 1 : SIZE_MAX,
                                   region->partitions.size());
  for (auto p = only.value_or(0); p < end; ++p)
    if (auto cause = region->partitions[p].stage == stage::unassigned
                         ? health::explain_unavailable(
                             view, name, p, region->settings.durable())
                         : std::nullopt) {
      bool may_have_run = only && error.code == http::api_errc::outcome_unknown;
      error = {error.code,
               "no reply before the timeout: " + cause->what
                   + (may_have_run ? "; the call may have taken effect" : ""),
               cause->step, cause->quote};
      return;
    }
}

static http::api_error entity_error(const entities::outcome& result) {
  std::string detail{result.bytes};
  switch (result.code) {
  case errc::malformed_message:
    return {http::api_errc::malformed, detail};
  case errc::conflict:
    return {to_api(result.code), detail, "nothing has changed"};
  case errc::handler_failed:
    return {to_api(result.code), detail, "this is a bug in the entity's code",
            detail};
  case errc::outcome_unknown:
    return {to_api(result.code), detail,
            "repeat the request only with the same Idempotency-Key"};
  default:
    return {to_api(result.code), detail};
  }
}

const entities::entity_type*
message_service::entity_type_of(const std::string& region) {
  auto* service = node_.actors->entities();
  return service ? service->find_type(region) : nullptr;
}

std::string message_service::entity_state_type(const std::string& region) {
  auto* type = entity_type_of(region);
  return std::string{type ? type->state_type : ""};
}

bool message_service::entity_handles(const std::string& region,
                                     const std::string& type) {
  auto* entity = entity_type_of(region);
  auto* method = entity ? entity->find_method(type) : nullptr;
  return method && method->handler;
}

void message_service::flush() {
  if (std::exchange(has_unflushed_calls, false))
    node_.actors->entities()->flush();
}

void message_service::control_entity(http::send_request request,
                                     http::callback<http::send_reply> done) {
  if (auto* type = entity_type_of(request.region))
    return call_entity(*type, entities::item_kind::control, std::move(request),
                       std::move(done));
  done(http::api_error{http::api_errc::unknown_region,
                       "this node has no entity type '"
                           + for_people(request.region, 200) + "'",
                       "ask a node that hosts the entities; regions of "
                       "partition actors cannot be listed"});
}

void message_service::call_entity(const entities::entity_type& type,
                                  entities::item_kind kind,
                                  http::send_request request,
                                  http::callback<http::send_reply> done) {
  auto* key = std::get_if<std::string>(&request.target);
  if (!key)
    return done(http::api_error{
        http::api_errc::malformed,
        "an entity is addressed by key, not by partition", "use ?key="});
  if (auto lost = refuse_if_cut_off(request.region))
    return done(*lost);
  // A procedure would run before this node knows the blocked messages.
  if (view_.plane().clock().lease_end() == boot_time{0})
    return done(http::api_error{http::api_errc::starting,
                                "the node has not joined its cluster yet"});
  auto& region = *view_.plane().find(request.region);
  auto partition = region.partition_for(*key);
  entities::call call{.kind = kind,
                      .key = std::move(*key),
                      .type = request.type,
                      .payload = std::move(request.payload),
                      .timeout = request.timeout,
                      .awaits_flush = true,
                      .trace = std::move(request.trace)};
  call.set_idempotency_key(request.idempotency_key, request.caller);
  auto& service = *node_.actors->entities();
  has_unflushed_calls = true;
  if (request.mode == http::send_mode::tell) {
    call.timeout = std::max<std::chrono::milliseconds>(
        call.timeout, entities::timeout_default);
    auto code = service.start_external(type, std::move(call));
    if (code == errc::none)
      return done(http::send_reply{.partition = partition});
    return done(
        http::api_error{to_api(code), "the message is refused: "
                                          + std::string{to_string(code)}});
  }
  auto only =
      request.type == entities::scan_type || request.type == entities::find_type
          ? std::nullopt
          : std::optional{partition};
  call.done = [this, &region, partition, only, done = std::move(done)](
                  const entities::outcome& result) mutable {
    if (result.code != errc::none) {
      auto error = entity_error(result);
      if (result.code == errc::expired || result.code == errc::outcome_unknown)
        add_cause(error, node_.map, view_, region.name, only);
      return done(std::move(error));
    }
    auto owner = region.known_route(partition);
    http::send_reply reply{.partition = partition};
    reply.type = result.type;
    reply.payload = result.bytes;
    reply.node = node_.map.name_of(owner.owner);
    reply.epoch = owner.epoch;
    reply.path.reserve(2);
    if (auto self = view_.plane().cfg().self; self != owner.owner)
      reply.path.push_back(node_.map.name_of(self));
    reply.path.push_back(reply.node);
    done(std::move(reply));
  };
  service.start_external(type, std::move(call));
}

} // namespace troupe
