#include <troupe/actors/entity/entity_client.hpp>

#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/cluster/call/results.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

namespace {

constexpr std::chrono::milliseconds tick_period{10};
constexpr auto at_once = boot_time::min(), never = boot_time::max();

} // namespace

moment now_of(const data_plane& plane) {
  auto now = plane.now();
  return {wall_time{std::chrono::milliseconds{plane.clock().time_ms(now)}},
          now};
}

// A restored data directory repeats an incarnation, but not the seed.
std::string run_id_of(const data_plane& plane) {
  auto& node = plane.cfg();
  return joined_fields(node.self.value, node.started.value, node.seed);
}

entity_client::entity_client(caf::actor_system& system, data_plane& plane,
                             open_requests& requests, bool is_simulated)
    : plane_(plane),
      requests_(requests),
      is_simulated_(is_simulated),
      loop_(system,
            [this](auto id, auto& reply) { on_reply(id, reply.content()); }) {
}

key_layout entity_client::layout_of(std::string_view region) {
  auto* found = plane_.find(region);
  return found ? found->layout() : key_layout{0, 0};
}

bool entity_client::is_durable(std::string_view region) {
  auto* found = plane_.find(region);
  return found && found->durable;
}

bool entity_client::is_blocked_by_restart(std::string_view region,
                                          partition_id partition) {
  auto* found = plane_.stops().restarts() ? plane_.find(region) : nullptr;
  return found && partition < found->partitions
         && plane_.stops().blocks(found->known_route(partition),
                                  plane_.cfg().self);
}

node_id entity_client::owner_of(std::string_view region,
                                partition_id partition) {
  auto route = plane_.find(region)->known_route(partition);
  return route.open() ? route.owner : node_id{};
}

void entity_client::ask(std::string_view region, partition_id partition,
                        request_kind kind, std::string bytes, completion done) {
  requests_.request(
      region, partition, kind, std::move(bytes),
      [this, done = std::move(done)](const outcome& result) mutable {
        loop_.post([done = std::move(done), code = result.code,
                    reply = std::string{result.bytes}] {
          done({code, {}, reply});
        });
      });
}

// -- input --------------------------------------------------------------------

failure entity_client::check_running() {
  if (stopped_)
    return {errc::stopping, "the calling node has stopped", {}};
  if (dispatcher_)
    return {};
  if (!plane_.is_attached())
    return {errc::wrong_state, "the calling node is not started", {}};
  wave_config waves;
  if (!is_simulated_) // a simulation must not depend on its machine
    waves = {plane_.cfg().settings.call_delay_max, usable_processors()};
  dispatcher_.emplace(run_id_of(plane_), static_cast<directory&>(*this),
                      batch_bytes_max, waves);
  return {};
}

// The calls of a procedure follow the sampling decision for the procedure.
void entity_client::begin_span(call& request, unsigned depth) {
  auto* tracer = plane_.tracer();
  if (depth == 0 ? tracing::is_recorded_at_entry(tracer, request.trace)
                 : tracing::is_recorded(tracer, request.trace))
    request.span =
        tracing::span{*tracer, request.trace, tracing::operation::call,
                      request.region, request.type};
}

// The callbacks of procedures run on this loop.
errc entity_client::ask_partition_actor(call&& request) {
  if (request.done)
    request.done = [this, asked = call{.region = request.region,
                                       .type = request.type,
                                       .done = std::move(request.done)}](
                       const outcome& result) mutable {
      loop_.post([this, asked = std::move(asked), code = result.code,
                  type = std::string{result.type},
                  bytes = calls::bytes_of(result)] {
        complete(asked, {code, type, bytes});
      });
    };
  return plane_.asks().start(std::move(request));
}

errc entity_client::submit(call&& request, unsigned depth) {
  if (request.to != calls::receiver::entity) [[unlikely]]
    return ask_partition_actor(std::move(request));
  if (plane_.tracer())
    begin_span(request, depth);
  if (auto why = check_limits(request))
    return refuse(std::move(request), std::move(why));
  lock guard{mutex_};
  if (auto why = check_running()) {
    guard.unlock();
    return refuse(std::move(request), std::move(why));
  }
  bool awaits_flush = request.awaits_flush && !request.procedure;
  bool is_alone = dispatcher_->call_bytes() == 0 && !request.procedure;
  if (auto why = request.procedure
                     ? add_procedure(request, depth)
                     : dispatcher_->add_call(now_of(plane_), request)) {
    guard.unlock();
    return refuse(std::move(request), std::move(why));
  }
  // A single call has nothing to share a batch with, and saves a thread switch.
  if (is_alone && !awaits_flush && !handling_now()) {
    guard.unlock();
    flush();
  } else {
    schedule(std::move(guard), !awaits_flush);
  }
  return errc::none;
}

errc entity_client::refuse(call&& request, failure why) {
  auto code = why.code;
  if (request.sender_retries && code == errc::overloaded)
    return code;
  if (auto* region = plane_.find(request.region))
    region->meter->count_call_result(code, request.type);
  if (!request.done)
    complete(request, {code});
  else
    loop_.post([this, request = std::move(request), why = std::move(why)] {
      complete(request, {why.code, {}, why.detail});
    });
  return code;
}

failure entity_client::add_procedure(call& request, unsigned depth) {
  auto bytes = request.payload.size();
  // A large procedure counts as several, so that both limits are shared.
  auto weight = 1 + bytes / (queued_bytes_max / procedures_max);
  auto user = shared_limit::user::of(request.region, partition_of_call(request),
                                     request.key);
  auto used = std::max(procedures_.size() - deferred_calls_,
                       (procedure_bytes_ + bytes)
                           / (queued_bytes_max / procedures_max));
  // Nested procedures are admitted, since their parents wait for them.
  if (depth == 0
      && !procedure_shares_.admits(user, procedures_max
                                             - std::min(used, procedures_max)))
    return {errc::overloaded, "this node runs too many procedures", {}};
  auto id = *procedures_.insert(++last_procedure_).first;
  procedure_bytes_ += bytes;
  procedure_shares_.add(user, weight);
  request.began = plane_.now();
  call outer{request.kind, request.region, request.key, request.type};
  outer.done = std::move(request.done);
  outer.span = std::move(request.span);
  request.done = [this, id, bytes, user, weight, outer,
                  began = request.began](const outcome& result) {
    procedure_ended(outer, result, plane_.now() - began);
    complete(outer, result);
    lock guard{mutex_};
    procedures_.erase(id);
    procedure_bytes_ -= bytes;
    procedure_shares_.remove(user, weight);
  };
  loop_.post([this, request = std::move(request), depth]() mutable {
    run_procedure(*this, std::move(request), depth);
  });
  return {};
}

void entity_client::send(const outbox_link_ptr& source,
                         const std::vector<outgoing_ptr>& messages) {
  lock guard{mutex_};
  if (check_running())
    return;
  for (auto& entry : messages)
    dispatcher_->add_message(source, entry);
  schedule(std::move(guard));
}

// -- batches ------------------------------------------------------------------

// The result is `at_once`, `never`, or in the future.
boot_time entity_client::flush_time() {
  if (!dispatcher_->has_batches())
    return never;
  auto now = plane_.now(), due = dispatcher_->batches_due(now);
  return due > now ? due : at_once;
}

// The flush queues behind the replies that have arrived, so that the calls of
// their callbacks share batches.
void entity_client::schedule(lock guard, bool may_flush) {
  if (stopped_)
    return;
  auto due = may_flush && !flush_posted_ ? flush_time() : never;
  bool flushes = due == at_once && !std::exchange(flush_posted_, true);
  bool waits = due != at_once && due < wave_timer_;
  if (waits)
    wave_timer_ = due;
  bool ticks = !dispatcher_->is_idle() && !std::exchange(tick_posted_, true);
  guard.unlock();
  if (flushes)
    loop_.post([this] { flush(); });
  if (waits)
    loop_.after(std::max(due - plane_.now(), boot_time{}), [this, due] {
      lock later{mutex_};
      if (wave_timer_ == due)
        wave_timer_ = never;
      schedule(std::move(later));
    });
  if (ticks)
    loop_.after(tick_period, [this] { tick(); });
}

void entity_client::flush() {
  lock guard{mutex_};
  flush_posted_ = false;
  if (stopped_ || !dispatcher_)
    return;
  if (flush_time() != at_once)
    return schedule(std::move(guard));
  auto batches = dispatcher_->take_batches(now_of(plane_));
  schedule(std::move(guard));
  job_batch local_partitions{plane_.system(), 0};
  after_messages::burst frames;
  auto* context = loop_.context() && !job_batch::current() ? loop_.context()
                                                           : &local_partitions;
  if (auto sender = loop_.address())
    for (auto& batch : batches)
      transmit(batch, sender, context);
  local_partitions.follow_current();
}

void entity_client::transmit(dispatcher::batch& batch,
                             const caf::strong_actor_ptr& sender,
                             caf::execution_unit* context) {
  auto* region = plane_.find(batch.region);
  if (region ? region->deleted.load()
             : plane_.regions().is_deleted(batch.region))
    return loop_.post([this, name = batch.region] { discard(name); });
  auto code = errc::unknown_region;
  if (region && batch.partition < region->partitions)
    code = plane_.sender().accept_at(
        *region, batch.partition,
        caf::make_mailbox_element(
            sender, caf::make_message_id(batch.id), {}, std::string{},
            static_cast<std::uint8_t>(batch.kind), std::move(batch.bytes)),
        context, {.began = plane_.now()}, overload::is_kept);
  if (code != errc::none) {
    lock guard{mutex_};
    dispatcher_->failed(now_of(plane_), batch.id, code,
                        "partition " + std::to_string(batch.partition));
  }
}

void entity_client::discard(std::string_view region) {
  finished_calls calls;
  lock guard{mutex_};
  auto messages = dispatcher_->discard(region, calls);
  guard.unlock();
  for (auto& one : messages)
    complete({.region = region, .key = one->key, .type = one->type},
             {errc::unknown_region});
  complete(std::move(calls));
}

void entity_client::tick() {
  lock guard{mutex_};
  tick_posted_ = false;
  auto calls = dispatcher_->tick(now_of(plane_));
  schedule(std::move(guard));
  complete(std::move(calls));
}

void entity_client::on_reply(std::uint64_t id, caf::type_erased_tuple& reply) {
  auto now = now_of(plane_);
  finished_calls calls;
  lock guard{mutex_};
  if (reply.match_elements<std::string>()) {
    calls = dispatcher_->answered(now, id, reply.get_as<std::string>(0));
  } else if (reply.match_elements<caf::error>()) {
    auto& error = reply.get_as<caf::error>(0);
    dispatcher_->failed(now, id, code_of(error), text_of(error));
  } else {
    dispatcher_->failed(now, id, errc::malformed_message,
                        "the region does not consist of entities");
  }
  auto reads = dispatcher_->take_reads();
  schedule(std::move(guard));
  for (auto& one : reads)
    read_ahead(one);
  complete(std::move(calls));
}

void entity_client::read_ahead(const dispatcher::read& request) {
  ask(request.region, request.partition, request_kind::read_ahead,
      request.bytes, [this, request](const outcome& result) {
        lock guard{mutex_};
        dispatcher_->read_ended(request, result.code == errc::none);
        schedule(std::move(guard));
      });
}

// -- output -------------------------------------------------------------------

partition_id entity_client::partition_of_call(const call& request) {
  auto* region = plane_.find(request.region);
  return region ? region->partition_for(request.key) : 0;
}

void entity_client::report(const call& request, const char* role,
                           std::string error) {
  plane_.listener().handler_failed({std::string{request.region},
                                    partition_of_call(request),
                                    {},
                                    role + std::string{request.type},
                                    std::move(error)});
}

void entity_client::complete(const call& request, const outcome& result) try {
  user_code running{[&](user_call& now) {
    now = {nullptr,     request.region, {}, "the caller's callback",
           request.key, request.type};
  }};
  if (request.span) [[unlikely]]
    request.span->end(result.code);
  if (request.done)
    request.done(result);
  else if (result.code != errc::none)
    plane_.refusals().drop_unaccepted(
        {std::string{request.region}, partition_of_call(request),
         request.key.substr(0, 256), result.code, std::string{request.type}});
} catch (...) {
  report(request, "the callback of ",
         text_of(error_of(std::current_exception())));
}

void entity_client::measure(const finished_call& finished,
                            region_meter& meter) {
  meter.count_call_result(finished.result.code, finished.item->request.type);
  if (!meter.request.is_due()) [[likely]]
    return;
  auto now = plane_.now();
  auto began = finished.item->deadline - finished.item->request.timeout;
  auto weight = meter.request.begin_sample(now);
  meter.request.histogram.add(now - began, weight);
  meter.by_type.of(finished.item->request.type)
      .request.add(now - began, weight);
}

// The region's own figures count only its calls.
void entity_client::procedure_ended(const call& request, const outcome& result,
                                    boot_time duration) {
  if (result.code == errc::handler_failed)
    report(request, "the procedure ", std::string{result.bytes});
  auto* region = plane_.find(request.region);
  if (!region || request.kind == item_kind::control)
    return;
  auto& meter = region->meter->by_type.of(request.type);
  ++meter.runs;
  meter.errors += result.code != errc::none && result.code != errc::rejected;
  meter.request.add(std::max(duration, boot_time{}), 1);
}

// A node that stops waits for it. The hosts' queues bound these calls.
void entity_client::await_result(finished_call deferred) {
  lock guard{mutex_};
  auto id = *procedures_.insert(++last_procedure_).first;
  ++deferred_calls_;
  guard.unlock();
  auto waiting = std::make_shared<finished_call>(std::move(deferred));
  auto& request = waiting->item->request;
  std::string{}.swap(request.payload);
  results_.add(
      request.region, request.key, waiting->result.bytes,
      waiting->item->deadline,
      [this, id, waiting](const outcome& result) {
        auto& made = waiting->item->request;
        waiting->result = result;
        if (made.kind != item_kind::control)
          measure(*waiting, *plane_.find(made.region)->meter);
        complete(made, result);
        lock again{mutex_};
        procedures_.erase(id);
        --deferred_calls_;
      },
      result_waiter::asker::node);
}

// Each call is freed at once, so that the next callback's call gets its memory
// from the allocator's thread cache.
void entity_client::complete(finished_calls calls) {
  std::string_view name;
  region_plane* region = nullptr;
  for (auto& one : calls) {
    if (one.result.type == deferred_type) [[unlikely]] {
      await_result(std::move(one));
      continue;
    }
    if (auto next = one.item->request.region; next.data() != name.data())
      region = plane_.find(name = next);
    if (region && one.item->request.kind != item_kind::control)
      measure(one, *region->meter);
    complete(one.item->request, one.result);
    one.item.reset();
  }
  results_.flush();
}

std::function<bool()> entity_client::barrier() {
  lock guard{mutex_};
  return [this, order = dispatcher_ ? dispatcher_->last_order() : 0,
          procedure = last_procedure_] {
    lock guard{mutex_};
    return (procedures_.empty() || *procedures_.begin() > procedure)
           && !(dispatcher_ && dispatcher_->has_call_up_to(order));
  };
}

text_map<std::string> entity_client::stalled_since(boot_time before) {
  lock guard{mutex_};
  return dispatcher_ ? dispatcher_->stalled_since(before)
                     : text_map<std::string>{};
}

void entity_client::stop() {
  lock guard{mutex_};
  stopped_ = true;
  auto calls = dispatcher_ ? dispatcher_->stop() : finished_calls{};
  guard.unlock();
  loop_.stop([&] { complete(std::exchange(calls, {})); });
}

} // namespace troupe::entities
