#include <troupe/runtime/http/gateway/client_requests.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/protobuf/fingerprint.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/protocol/batch_codec.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/api/schema.hpp>

namespace troupe::http {

using entities::outcome;

namespace {

/// Smaller replies are not worth the write that releases them.
constexpr std::size_t release_bytes_min = 1024;

/// A frame with one response, for the outbox.
class response_frame {
public:
  explicit response_frame(std::uint64_t id) {
    frame_.add_responses()->set_id(id);
  }

  v1::Response* operator->() { return frame_.mutable_responses(0); }
  operator const v1::NodeFrame&() const { return frame_; }

private:
  google::protobuf::Arena arena_;
  v1::NodeFrame& frame_ = *v1::NodeFrame::default_instance().New(&arena_);
};

// An entity's exception can quote its state. A rejection is a reply.
void hide_exception(v1::Result& result) {
  if (result.has_error()
      && protocol::code_of(result.error()) == errc::handler_failed)
    result.mutable_error()->set_text(hidden_text);
}

role role_for(const v1::Call& call) {
  return call.type() == protocol::erase_type ? role::admin
         : call.type() == protocol::scan_type
                 || call.type() == entities::find_type
             ? role::data
             : role::send;
}

// The call's own error is nested, so that it differs from an error of the wait.
void pass_deferred_result(const entities::completion& done,
                          const outcome& result) {
  if (result.bytes == entities::no_result_yet || result.code == errc::no_quorum)
    return done(result);
  v1::Result nested;
  protocol::write_result(result, nested);
  done({errc::none, "troupe.v1.Result", nested.SerializeAsString()});
}

// An EntityPage with keys and states has the encoding of a Page.
failure make_scan(entities::call& request) {
  v1::Scan asked;
  if (!asked.ParseFromString(request.payload))
    return {errc::malformed_message, "the payload is not a troupe.v1.Scan", {}};
  proto::ScanEntities scan;
  scan.set_prefix(asked.prefix());
  scan.set_from(asked.cursor());
  scan.set_limit(entities::page_keys_max);
  scan.set_with_states(!asked.keys_only());
  request.kind = entities::item_kind::control;
  request.type = entities::scan_type;
  request.payload = scan.SerializeAsString();
  request.idempotency_key.clear();
  return {};
}

void write_items(const std::shared_ptr<client_outbox>& out, std::uint64_t id,
                 std::span<const proto::TopicItem* const> items) {
  using proto::TopicItem;
  auto& last = *items.back();
  response_frame response{id};
  for (auto* one :
       items.first(items.size() - (last.kind() == TopicItem::END ? 1 : 0))) {
    auto& added = *response->mutable_items()->add_items();
    added.set_kind(one->kind() == TopicItem::WELCOME ? v1::Item::WELCOME
                   : one->kind() == TopicItem::GAP   ? v1::Item::GAP
                                                     : v1::Item::PUBLICATION);
    added.set_type(one->type());
    added.set_payload(one->payload());
  }
  if (response->has_items())
    out->add(response);
  if (last.kind() == TopicItem::END)
    out->add_error(id, static_cast<errc>(last.code()), last.payload());
}

} // namespace

client_requests::client_requests(api_backend& backend, caller who,
                                 std::string address,
                                 std::shared_ptr<client_outbox> out)
    : backend_(backend),
      node_(*backend.clients()),
      who_(std::move(who)),
      address_(std::move(address)),
      out_(std::move(out)) {
}

void client_requests::run(v1::ClientFrame& frame, const std::string& client_id,
                          const std::shared_ptr<memory_lease>& memory) {
  for (auto id : frame.cancel())
    streams_.erase(id);
  for (auto id : frame.resume())
    if (auto found = streams_.find(id); found != streams_.end())
      found->second.handle->resume();
  for (auto& request : *frame.mutable_requests()) {
    auto why = request.has_batch()      ? run_batch(request, client_id, memory)
               : request.has_invoke()   ? invoke(request, client_id, memory)
               : request.has_describe() ? describe(request)
               : request.has_watch()    ? watch(request)
               : request.has_subscribe()
                   ? subscribe(request)
                   : failure{errc::malformed_message,
                             "this node does not know the kind of request",
                             {}};
    bool is_repeatable = !why && note_region(request.region());
    if (why || !(request.has_watch() || request.has_subscribe()))
      open_.emplace_hint(open_.end(), request.id(),
                         open_request{memory, is_repeatable});
    if (why)
      out_->add_error(request.id(), why.code, why.detail);
  }
  if (frame.closing())
    release_replies(client_id);
}

void client_requests::ended(std::uint64_t id) {
  if (open_.erase(id) == 0)
    streams_.erase(id);
}

// Returns whether it has entities. Only regions that exist are remembered.
bool client_requests::note_region(const std::string& name) {
  if (auto found = regions_.find(name); found != regions_.end())
    return found->second;
  v1::Schema schema;
  if (node_.schema(name, schema))
    return false;
  return regions_[name] = !schema.state_type().empty();
}

std::vector<std::uint64_t> client_requests::stale_watches() {
  std::vector<std::uint64_t> stale;
  for (auto& [id, one] : streams_)
    if (one.watch && one.watch->is_stale())
      stale.push_back(id);
  return stale;
}

failure client_requests::why_to_leave() {
  auto why = node_.why_stranded();
  if (!why)
    return {};
  auto running = node_.regions_that_keep_running();
  bool is_served =
      !running.empty() && std::ranges::all_of(regions_, [&](auto& one) {
        return running.contains(one.first);
      });
  return is_served ? failure{} : why;
}

void client_requests::abandon(const failure& why) {
  for (auto& [id, request] : open_)
    if (request.is_repeatable)
      out_->add_error(id, errc::outcome_unknown, why.detail);
}

// `role::any` stands for any role that concerns the region.
failure client_requests::check(role needed, const std::string& region) {
  if (needed == role::any ? who_.may_use(region) : who_.may(needed, region))
    return {};
  auto refusal =
      who_.refusal(needed == role::any ? role::send : needed, region);
  backend_.judged({who_.name(), address_,
                   "a client's request to " + for_people(region, 200),
                   refusal});
  return {errc::forbidden, refusal->detail, {}};
}

protocol::batch_origin
client_requests::origin(const std::string& client_id) const {
  return {who_.name(), client_id,
          wall_time{std::chrono::milliseconds{backend_.time_ms()}},
          fingerprint_of, node_.takes_deadlines()};
}

failure client_requests::describe(const v1::Request& request) {
  response_frame response{request.id()};
  auto why = check(role::any, request.region());
  if (!why)
    why = node_.describe(request.region(), *response->mutable_region());
  if (!why)
    out_->add(response);
  return why;
}

// -- batches ------------------------------------------------------------------

// A reply may cover a prefix, so only the calls that need the same role as the
// first one are run or refused.
failure
client_requests::run_batch(v1::Request& request, const std::string& client_id,
                           const std::shared_ptr<memory_lease>& memory) {
  auto& batch = *request.mutable_batch();
  auto needed = role_for(batch.calls(0));
  int count = 1;
  while (count < batch.calls_size() && role_for(batch.calls(count)) == needed)
    ++count;
  auto why =
      check(needed == role::admin ? needed : role::send, request.region());
  if (!why && needed == role::admin && !who_.name().empty())
    backend_.judged({who_.name(),
                     address_,
                     "the erasure of " + std::to_string(count)
                         + " entities of region "
                         + for_people(request.region(), 200),
                     {}});
  auto observer = why ? nullptr : node_.observe(request.region(), batch, count);
  if (!why)
    why = node_.run_batch(
        request.region(), batch.partition(),
        protocol::to_host_batch(batch, count, origin(client_id)),
        batch.takes_deferred(),
        [out = out_, id = request.id(), memory, observer, holders = holders_,
         place = std::pair{request.region(), batch.partition()},
         modulus = batch.modulus(),
         hides =
             !who_.may(role::data, request.region())](const outcome& reply) {
          auto fail = [&](const outcome& error) {
            if (observer)
              observer->failed(error);
            out->add_error(id, error.code, error.bytes);
          };
          if (reply.code != errc::none)
            return fail(reply);
          if (reply.bytes.size() >= release_bytes_min) {
            std::lock_guard guard{holders->mutex};
            holders->moduli[place] = modulus;
          }
          response_frame response{id};
          auto& results = *response->mutable_results();
          if (!protocol::from_host_reply(reply.bytes, results))
            return fail(
                {errc::outcome_unknown, {}, "the host's reply is malformed"});
          if (observer)
            observer->answered(results);
          if (hides)
            std::ranges::for_each(*results.mutable_results(), hide_exception);
          out->add(response);
        });
  if (why.code != errc::forbidden && why.code != errc::unknown_type)
    return why;
  refuse_calls(request.id(), count, why);
  return {};
}

// After an error for the whole batch, the client would retry until the timeout.
void client_requests::refuse_calls(std::uint64_t id, int count,
                                   const failure& why) {
  constexpr int count_max = 1024;
  response_frame response{id};
  for (int i = 0; i < std::min(count, count_max); ++i) {
    auto& result = *response->mutable_results()->add_results();
    result.set_not_run(true);
    protocol::write_error(why.code, why.detail, *result.mutable_error());
  }
  out_->add(response);
}

// One attempt: after a failure, the replies expire with their cursor.
void client_requests::release_replies(const std::string& client_id) {
  std::unique_lock guard{holders_->mutex};
  auto moduli = std::exchange(holders_->moduli, {});
  guard.unlock();
  for (auto& [place, modulus] : moduli)
    node_.run_batch(place.first, place.second,
                    protocol::release_batch(modulus, origin(client_id)), true,
                    [](const outcome&) {});
}

// -- single calls -------------------------------------------------------------

failure client_requests::invoke(const v1::Request& request,
                                const std::string& client_id,
                                const std::shared_ptr<memory_lease>& memory) {
  auto& asked = request.invoke().call();
  bool is_schema = asked.type() == protocol::schema_type;
  if (auto why = check(is_schema || asked.type() == entities::deferred_type
                           ? role::any
                           : role_for(asked),
                       request.region()))
    return why;
  entities::call call{
      .key = asked.key(),
      .type = asked.type(),
      .payload = asked.payload(),
      .timeout = std::chrono::milliseconds{request.invoke().timeout_ms()},
      .trace = protocol::trace_of(asked)};
  if (auto why = protocol::read_idempotency_key(
          request.invoke(), origin(client_id), call.idempotency_key))
    return why;
  call.done = [out = out_, id = request.id(), memory](const outcome& result) {
    response_frame response{id};
    protocol::write_result(result, *response->mutable_result());
    out->add(response);
  };
  if (is_schema) {
    v1::Schema schema;
    if (auto why = read_schema(node_, request.region(), schema))
      return why;
    add_files(schema);
    call.done({errc::none, "troupe.v1.Schema", schema.SerializeAsString()});
    return {};
  }
  v1::AskAll all;
  if (asked.type() == protocol::ask_all_type) {
    if (!all.ParseFromString(asked.payload()) || is_own_type(all.type()))
      return {errc::malformed_message, "the payload is no valid AskAll", {}};
    call.to = calls::receiver::all_partitions;
    call.type = all.type();
    call.payload = all.payload();
  } else if (asked.type() == protocol::scan_type) {
    if (auto why = make_scan(call))
      return why;
  } else if (asked.type() == entities::find_type) {
    call.kind = entities::item_kind::control;
  } else if (asked.type() == entities::deferred_type) {
    if (!protocol::owns_ticket(asked.payload(), origin(client_id)))
      return {errc::forbidden, "the deferred call is not this client's", {}};
    if (!note_region(request.region()))
      return {errc::unknown_type, "this node does not serve such entities", {}};
    call.kind = entities::item_kind::control;
    call.done = std::bind_front(pass_deferred_result, std::move(call.done));
  } else if (asked.type() == protocol::erase_type) {
    return {errc::unknown_type,
            "only entities can be erased, and only in a batch",
            {}};
  } else if (is_own_type(asked.type())) {
    return {errc::unknown_type, asked.type() + " is internal to troupe", {}};
  }
  node_.invoke(request.region(), std::move(call),
               !who_.may(role::data, request.region()));
  return {};
}

// -- watches and subscriptions ------------------------------------------------

failure client_requests::check_stream(const std::string& region) {
  if (auto why = check(role::data, region))
    return why;
  if (streams_.size() >= protocol::watches_max)
    return {errc::overloaded,
            "a connection can have 16384 watches and subscriptions",
            {}};
  return {};
}

failure client_requests::watch(const v1::Request& request) {
  if (auto why = check_stream(request.region()))
    return why;
  std::string type;
  if (auto why = read_state_type(node_, request.region(), type))
    return why;
  auto opened =
      node_.watch(request.region(), request.watch().key(),
                  [out = out_, id = request.id(),
                   type](const entities::watched_state_ptr& next) {
                    if (next->code != errc::none)
                      return out->add_error(id, next->code, next->bytes);
                    response_frame response{id};
                    auto& state = *response->mutable_state();
                    state.set_stored(next->stored);
                    state.set_type(type);
                    state.set_payload(next->bytes);
                    out->add(response);
                  });
  auto* same = opened.get();
  streams_[request.id()] = {std::move(opened), same};
  return {};
}

failure client_requests::subscribe(const v1::Request& request) {
  auto why = check(role::send, request.region());
  if (!why)
    why = check_stream(request.region());
  if (!why)
    why =
        check_subscription(node_, request.region(), request.subscribe().type());
  if (!why)
    streams_[request.id()] = {
        node_.subscribe(request.region(), request.subscribe(),
                        std::bind_front(write_items, out_, request.id()))};
  return why;
}

} // namespace troupe::http
