// The requests of clients, which use this node's entity service and routers.
#include <troupe/runtime/node/backend/client_service.hpp>

#include <algorithm>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/actors/subscriber/subscription_service.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/node/backend/http_errors.hpp>
#include <troupe/runtime/node/backend/relayed_batch.hpp>

namespace troupe {

// Before its first lease, a node does not know the blocked messages, and its
// map may be old.
std::optional<v1::Welcome> client_service::welcome() {
  if (view_.plane().clock().lease_end() == boot_time{0}
      || view_.map_version() == 0)
    return std::nullopt;
  auto self = node_.self.copy();
  v1::Welcome out;
  out.set_cluster_id(disk::to_string(self.cluster));
  out.set_node_id(self.node.value);
  out.set_patience_ms(static_cast<std::uint32_t>(
      (node_.options.settings.lease + 2 * protocol::busy_heartbeat_period)
          .count()));
  return out;
}

failure client_service::why_stranded() {
  if (!view_.is_stranded())
    return {};
  return {errc::no_quorum,
          "node " + node_.self.name + " reaches no majority of the voters",
          "use another node"};
}

std::set<std::string> client_service::regions_that_keep_running() {
  std::set<std::string> names;
  for (auto& region : node_.map.regions())
    if (region.settings.keep_running)
      names.insert(region.settings.name);
  return names;
}

failure client_service::explain_unserved(const std::string& region) {
  auto name = "'" + for_people(region, 200) + "'";
  if (auto known = node_.map.find(region))
    return {errc::unknown_type,
            known->settings.entities
                ? "node " + node_.self.name
                      + " neither hosts nor proxies the entity type " + name
                      + ": use another node, or add proxy<E>() to its program"
                : "region " + name + " has partition actors, not entities",
            {}};
  if (messages_.entity_type_of(region)
      || std::ranges::count(node_.map.state().unannounced, region) > 0)
    return {errc::wrong_state, "region " + name + " is not in the map yet",
            "try again"};
  auto nearest = config::nearest_name(region, view_.region_names());
  return {errc::unknown_region,
          "there is no region " + name
              + (nearest.empty() ? "" : "; did you mean '" + nearest + "'?"),
          {}};
}

failure client_service::describe(const std::string& region, v1::Region& out) {
  out.set_map_version(
      view_.map_version()); // first, so that the rest is not older
  auto known = node_.map.find(region);
  auto* type = messages_.entity_type_of(region);
  if (!known || (known->settings.entities && !type))
    return explain_unserved(region);
  auto layout = known->layout();
  out.set_base(layout.base);
  out.set_count(layout.count);
  for (partition_id p = 0; p < layout.count; ++p)
    out.add_owners(
        p < known->partitions.size() ? known->partitions[p].owner.value : 0);
  for (auto id : known->hosts)
    if (auto node = node_.map.node(id);
        node && node->liveness == liveness::up && !node->http_address.empty()) {
      auto& host = *out.add_hosts();
      host.set_id(id.value);
      host.set_address(node->http_address);
    }
  for (std::size_t i = 0; type && i < type->methods.size(); ++i)
    if (auto& one = type->methods[i]; one.procedure && !one.internal)
      out.add_procedures(std::string{one.request_type});
  return {};
}

static void write_method(const calls::region_api::method& from,
                         v1::Schema::Method& to) {
  to.set_type(std::string{from.request_type});
  to.set_reply_type(std::string{from.reply_type});
}

static void write_subscriptions(const auto& declared, v1::Schema& out) {
  for (auto& one : declared.subscriptions)
    write_method(one, *out.add_subscriptions());
  for (auto type : declared.publishes)
    out.add_publishes()->assign(type);
}

static void write_schema(const calls::region_api& api, v1::Schema& out) {
  out.set_declared(true);
  out.set_singleton(api.is_singleton);
  for (auto& one : api.methods)
    write_method(one, *out.add_methods());
  write_subscriptions(api, out);
}

failure client_service::schema(const std::string& region, v1::Schema& out) {
  auto* type = messages_.entity_type_of(region);
  if (!type) {
    auto known = node_.map.find(region);
    if (!known || known->settings.entities)
      return explain_unserved(region);
    if (auto* plane = view_.plane().find(region); plane && plane->api)
      write_schema(*plane->api, out);
    return {};
  }
  out.set_declared(true);
  out.set_state_type(std::string{type->state_type});
  out.set_objects(type->make_object != nullptr);
  write_subscriptions(*type, out);
  for (auto& one : type->indexes) {
    auto& index = *out.add_indexes();
    index.mutable_name()->assign(one.name);
    for (auto& field : one.fields)
      index.add_fields()->assign(field.name);
  }
  for (auto& one : type->methods)
    if (!one.internal) {
      auto& method = *out.add_methods();
      method.set_type(std::string{one.request_type});
      method.set_reply_type(std::string{one.reply_type});
      method.set_read_only(one.read_only);
      method.set_procedure(one.procedure != nullptr);
    }
  return {};
}

std::shared_ptr<http::batch_observer>
client_service::observe(const std::string& region, v1::Batch& batch,
                        int count) {
  auto* type = messages_.entity_type_of(region);
  if (!type)
    return nullptr;
  return std::make_shared<relayed_batch>(view_.plane(), *type, batch, count);
}

failure client_service::run_batch(const std::string& region,
                                  partition_id partition, std::string batch,
                                  bool takes_deferred,
                                  entities::completion done) {
  auto* type = messages_.entity_type_of(region);
  if (!type)
    return explain_unserved(region);
  node_.actors->entities()->run_batch(*type, partition, std::move(batch),
                                      takes_deferred, std::move(done));
  return {};
}

std::unique_ptr<entities::key_watch>
client_service::watch(const std::string& region, std::string key,
                      entities::watch_callback callback) {
  return node_.actors->entities()->watch(*messages_.entity_type_of(region),
                                         std::move(key), std::move(callback));
}

std::unique_ptr<calls::stream_handle>
client_service::subscribe(const std::string& region, v1::Subscribe request,
                          topics::item_callback callback) {
  auto& plane = *view_.plane().find(region);
  return node_.actors->subscriptions().subscribe(
      plane, plane.is_singleton() ? "" : std::move(*request.mutable_key()),
      find_message_type(request.type())->GetDescriptor()->full_name(),
      std::move(*request.mutable_payload()), std::move(callback));
}

void client_service::count_subscribers(const std::string& region,
                                       std::optional<std::string> key,
                                       topics::count_callback done) {
  node_.actors->subscriptions().count(*view_.plane().find(region),
                                      std::move(key), std::move(done));
}

void client_service::invoke(const std::string& region, entities::call request,
                            bool hides_exceptions) {
  if (hides_exceptions && messages_.entity_type_of(region))
    request.done = [done = std::move(request.done)](entities::outcome result) {
      if (result.code == errc::handler_failed)
        result.bytes = http::hidden_text;
      done(result);
    };
  failure why;
  if (auto lost = messages_.refuse_if_cut_off(region))
    why = {errc::no_quorum, lost->detail, {}};
  else if (auto* type = messages_.entity_type_of(region);
           type && request.to == calls::receiver::entity)
    return void(
        node_.actors->entities()->start_external(*type, std::move(request)));
  else
    why = ask_actor(region, request, hides_exceptions);
  if (why)
    request.done({why.code, {}, why.detail});
}

// Clients repeat a request after these codes. But a handler that has run may
// pass them on, and so may a router to which it has delegated. [INV-CLIENT-4]
static bool would_repeat_a_handler(errc code, const traced_answer& answer) {
  bool was_called_off = answer.path.empty();
  return protocol::is_transient(code) && !was_called_off
         && (code != errc::stopping || answer.at);
}

static void complete_ask(const traced_answer& answer, caf::actor_system& system,
                         bool hides_exceptions,
                         const entities::completion& done) {
  auto& content = answer.content;
  if (content.match_elements<caf::error>()) {
    auto& error = content.get_as<caf::error>(0);
    auto code = code_of(error);
    if (hides_exceptions && code == errc::handler_failed)
      return done({code, {}, http::hidden_text});
    if (code == errc::moved || is_indeterminate(error)
        || would_repeat_a_handler(code, answer))
      code = errc::outcome_unknown;
    return done({code == errc::none ? errc::handler_failed : code,
                 {},
                 to_api(error, system).detail});
  }
  auto* reply = content.empty() ? nullptr : as_protobuf(content.content(), 0);
  if (!reply)
    return done({});
  done({errc::none, type_name_of(*reply), reply->SerializePartialAsString()});
}

static entities::completion without_exceptions(entities::completion done) {
  return [done = std::move(done)](const entities::outcome& all) {
    if (all.parsed)
      for (auto& one :
           *static_cast<v1::Results*>(all.parsed)->mutable_results())
        if (one.has_error()
            && calls::code_of(one.error()) == errc::handler_failed)
          one.mutable_error()->set_text(std::string{http::hidden_text});
    done(all);
  };
}

failure client_service::ask_actor(const std::string& region,
                                  entities::call& request,
                                  bool hides_exceptions) {
  auto* plane = view_.plane().find(region);
  if (!view_.partition_count(region) || !plane || plane->layout().base > 0
      || request.kind != entities::item_kind::call)
    return explain_unserved(region);
  if (!request.idempotency_key.empty())
    return {errc::invalid_setting,
            "region '" + region
                + "' has partition actors, which take no idempotency key",
            {}};
  std::string type{request.type};
  auto* prototype = find_message_type(type);
  if (!prototype)
    return {errc::unknown_type,
            "this node knows no message type '" + type + "'",
            {}};
  std::unique_ptr<google::protobuf::Message> message{prototype->New()};
  if (!parse_protobuf(request.payload, *message))
    return {errc::malformed_message, "the payload is not a valid " + type, {}};
  if (request.to == calls::receiver::all_partitions) {
    request.region = plane->name;
    request.type = prototype->GetDescriptor()->full_name();
    request.key.clear();
    // The results of the other partitions must reach the client in time.
    request.timeout -= std::min<std::chrono::milliseconds>(
        request.timeout / 4, std::chrono::seconds{1});
    if (hides_exceptions)
      request.done = without_exceptions(std::move(request.done));
    node_.actors->asks().start(std::move(request));
    return {};
  }
  messages_.ask(region, request.key, {type, request.payload}, request.timeout,
                std::move(request.trace),
                [this, hides_exceptions,
                 done = std::move(request.done)](const traced_answer& answer) {
                  complete_ask(answer, system_, hides_exceptions, done);
                });
  return {};
}

} // namespace troupe
