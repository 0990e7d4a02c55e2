#include <troupe/actors/partition/partition.hpp>

#include <stdexcept>

#include <caf/actor_proxy.hpp>
#include <caf/make_actor.hpp>

#include <troupe/actors/partition/commit_relay.hpp>
#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/endpoint/promise_anchor.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/router/region.hpp>
#include <troupe/actors/subscriber/delivery_element.hpp>
#include <troupe/cluster/map/unknown_field.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

partition_runtime& runtime_of(const caf::scheduled_actor* actor) {
  return partition_runtime::of(*static_cast<const partition*>(actor));
}

// A typed actor may have an `on` for it, as for the message of a timer.
void deliver_unmatched(partition_runtime& self,
                       const caf::type_erased_tuple& content) {
  auto last = content.size() - 1; // a singleton's item has no key
  auto key = last > 0 ? content.get_as<std::string>(0) : "";
  auto type = type_name_of(self.plane().system(), content, last);
  if (auto* handler = self.mailbox.traits_of(type); handler && handler->run)
    handler->run(self.actor(), self.turn_key(key), *as_protobuf(content, last),
                 false);
  else
    self.plane().refusals().drop_unaccepted(
        {self.region().name, self.key().partition, key.substr(0, key_shown_max),
         errc::unknown_type, type});
}

caf::result<caf::message> no_handler(caf::scheduled_actor* self,
                                     caf::message_view& x) {
  auto& content = x.content();
  auto& region = runtime_of(self).region();
  if (dynamic_cast<topics::delivery_element*>(&x)) {
    self->set_default_handler(no_handler); // CAF would lose it in an exception
    deliver_unmatched(runtime_of(self), content);
    return caf::delegated<caf::message>{};
  }
  auto error =
      region.api && content.size() > 1 && content.match_element<std::string>(0)
          ? make_error(errc::unknown_type,
                       "region '" + region.name + "' does not accept "
                           + type_name_of(self->home_system(), content, 1))
          : make_error(errc::handler_failed,
                       std::string{"no handler of "} + self->name() + " takes "
                           + for_people(content.stringify(), 200));
  runtime_of(self).report_failure("a message", error);
  return error;
}

// Unlike CAF's default, this does not end the actor.
void unhandled_error(caf::scheduled_actor* self, caf::error& error) {
  auto* current = self->current_mailbox_element();
  if (!current || !current->mid.is_response())
    return;
  runtime_of(self).report_failure("a request without an error handler", error);
  runtime_of(self).life.response_failed();
}

// CAF removes a handler while it runs, and does not restore it if it throws.
template <class Result, class Arg>
void restore_after_exception(
    std::function<Result(caf::scheduled_actor*, Arg&)>& slot) {
  using handler = std::function<Result(caf::scheduled_actor*, Arg&)>;
  struct restoring {
    Result operator()(caf::scheduled_actor* self, Arg& x) try {
      return inner(self, x);
    } catch (...) {
      if (auto& target = *slot; !target)
        target = std::move(*this);
      throw;
    }
    handler inner;
    handler* slot;
  };
  slot = restoring{std::move(slot), &slot};
}

} // namespace

partition::partition(caf::actor_config& cfg, partition_context context)
    : endpoint_actor(cfg) {
  static_assert(sizeof(partition_runtime) <= sizeof endpoint_storage_);
  static_assert(alignof(partition_runtime) <= 8);
  new (endpoint_storage_) partition_runtime{*this, std::move(context)};
  super::set_default_handler(no_handler);
  super::set_error_handler(error_handler{unhandled_error});
  set_exception_handler(
      [](caf::scheduled_actor*, std::exception_ptr& x) { return error_of(x); });
}

partition::~partition() {
  runtime_of(this).~partition_runtime();
}

partition* as_partition(const caf::strong_actor_ptr& x) {
  return partition_endpoint::find(x) ? static_cast<partition*>(x->get())
                                     : nullptr;
}

const std::string& partition::region() const {
  return runtime_of(this).region().name;
}

partition_key partition::key() const {
  return runtime_of(this).key();
}

troupe::epoch partition::epoch() const {
  return runtime_of(this).epoch();
}

const stream_place* partition::place() const {
  return runtime_of(this).place();
}

std::uint32_t partition::cluster_release() const {
  return runtime_of(this).plane().cluster_release();
}

std::optional<std::chrono::milliseconds> partition::time_left() const {
  auto* scope = request_scope::current();
  if (!scope || !scope->request.limit)
    return std::nullopt;
  return scope->request.limit.left(runtime_of(this).plane().now());
}

troupe::region partition::region(const std::string& name) const {
  auto* found = runtime_of(this).plane().find(name);
  if (!found)
    throw std::logic_error{"this node knows no region '" + name
                           + "': spawn, host or proxy it before the start"};
  return {name, found->router};
}

void partition::every(std::chrono::nanoseconds period, hook_function<> f) {
  if (period.count() <= 0)
    throw std::invalid_argument{"the period of a timer must be positive"};
  auto& self = runtime_of(this);
  self.own_registrations().periods.add(
      period, std::move(f.call), self.hooks() && self.hooks()->is_in_start());
}

void partition::on_start(hook_function<troupe::epoch> hook) {
  runtime_of(this).own_hooks().start = std::move(hook.call);
}

void partition::on_pause(hook_function<> hook) {
  runtime_of(this).own_hooks().pause = std::move(hook.call);
}

bool partition::is_pausing() const {
  return runtime_of(this).life->is_stopping();
}

void partition::before_stop(hook_function<> hook) {
  runtime_of(this).own_hooks().stop = std::move(hook.call);
}

void partition::on_save(std::function<std::string()> hook) {
  auto& hooks = runtime_of(this).own_hooks();
  hooks.save = std::move(hook);
  hooks.state_type = nullptr;
}

void partition::save_as_message(google::protobuf::Message& state) {
  save_as(state, [&state] { return pack_state(state); });
  on_load([&state](std::string_view bytes) { unpack_state(bytes, state); });
}

void partition::save_as(const google::protobuf::Message& prototype,
                        std::function<std::string()> hook) {
  on_save(std::move(hook));
  runtime_of(this).own_hooks().state_type = &prototype;
}

void partition::on_load(hook_function<std::string_view> hook) {
  runtime_of(this).own_hooks().load = std::move(hook.call);
}

void partition::on_keys(hook_function<const key_changes&> hook) {
  runtime_of(this).own_hooks().set_keys(std::move(hook.call));
}

void partition::add_event_handler(
    const google::protobuf::Message& prototype,
    replication::event_handlers::function handler) {
  runtime_of(this).events().handlers().add(prototype, std::move(handler));
}

void partition::persist(const std::string& key,
                        const google::protobuf::Message& event) {
  // A later release would replay the event with another result.
  if (auto unknown = unknown_field(event); !unknown.empty()) [[unlikely]]
    throw refusal_thrown{errc::conflict,
                         "the event has " + unknown
                             + " that this release does not know: repeat the "
                               "message when all nodes are upgraded"};
  if (auto* journal = runtime_of(this).journal())
    journal->record(key, event);
  else
    runtime_of(this).events().apply_only(key, event);
}

void partition::add_command_type(const google::protobuf::Descriptor* type,
                                 commands::namer id,
                                 std::chrono::milliseconds period) {
  if (period.count() <= 0 || period > std::chrono::days{3650})
    throw std::invalid_argument{
        "the period of once must be positive, and at most ten years"};
  runtime_of(this).own_commands().name(type, std::move(id), period);
}

void partition::when_kept(hook_function<> f) {
  runtime_of(this).own_hooks().call_after_commit(std::move(f.call));
}

// Routers, outlets and proxies wait for the commit by themselves.
bool partition::needs_relay(const caf::abstract_actor* receiver) const {
  return receiver && receiver != this && runtime_of(this).buffers_output()
         && (dynamic_cast<const caf::local_actor*>(receiver)
             || dynamic_cast<const caf::actor_proxy*>(receiver));
}

caf::strong_actor_ptr partition::relay_to(caf::abstract_actor* receiver) {
  if (!needs_relay(receiver))
    return nullptr;
  return make_plain_actor<commit_relay>(
      home_system(), caf::strong_actor_ptr{ctrl()},
      caf::strong_actor_ptr{receiver->ctrl()});
}

// It follows the messages before it. Unlike them, it also leaves if the commit
// fails, so that no child outlives the actor.
void partition::send_exit_to(const caf::strong_actor_ptr& receiver,
                             caf::error reason) {
  auto& self = runtime_of(this);
  if (!receiver || !needs_relay(receiver->get())
      || self.release_time() != partition_endpoint::release::later)
    return super::send_exit(receiver, std::move(reason));
  std::shared_ptr<void> on_release{
      nullptr,
      [receiver, message = caf::exit_msg{address(), std::move(reason)}](void*) {
        receiver->enqueue(caf::make_mailbox_element(
                              nullptr, caf::make_message_id(), {}, message),
                          nullptr);
      }};
  self.buffer(
      [on_release = std::move(on_release)]() mutable { on_release.reset(); });
}

bool partition::is_reminder(const caf::abstract_actor* receiver) const {
  auto* scope = request_scope::current();
  return receiver == this && scope && scope->request.is_caused;
}

void partition::remind(caf::actor_clock::time_point at,
                       caf::mailbox_element_ptr message) {
  runtime_of(this).own_registrations().reminders.add(at, std::move(message));
}

void partition::add_monitor(const caf::strong_actor_ptr& whom,
                            caf::message_priority priority) {
  if (whom)
    runtime_of(this).own_registrations().monitors.add(whom, priority);
}

void partition::demonitor(const caf::actor_addr& whom) {
  if (auto* registered = runtime_of(this).registered())
    registered->monitors.remove(whom);
  else
    super::demonitor(whom);
}

void partition::prepare_promise() {
  message_runner::track_current();
}

// Otherwise a promise in a member would keep the ended actor, its state and the
// caller alive forever. The response to a direct request needs the actor.
caf::strong_actor_ptr partition::detach_promise() {
  auto* owed = voucher::in(*current_mailbox_element());
  if (!owed || voucher::is_direct(*owed) || voucher::issuer(*owed) != ctrl())
    return ctrl();
  voucher::weaken(*owed);
  auto& caller = current_mailbox_element()->sender;
  bool is_partition = caller && partition_endpoint::find(caller);
  caf::actor_config config;
  auto anchor = caf::make_actor<promise_anchor, caf::strong_actor_ptr>(
      caf::invalid_actor_id, node(), &home_system(), config,
      caf::weak_actor_ptr{is_partition ? caller.get() : nullptr});
  if (is_partition)
    caller = anchor;
  return anchor;
}

void partition::protect_handler(default_handler caf::scheduled_actor::*member) {
  restore_after_exception(this->*member);
}

void partition::protect_handler(error_handler caf::scheduled_actor::*member) {
  restore_after_exception(this->*member);
}

void partition::protect_handler(down_handler caf::scheduled_actor::*member) {
  restore_after_exception(this->*member);
}

void partition::protect_handler(exit_handler caf::scheduled_actor::*member) {
  restore_after_exception(this->*member);
  runtime_of(this).own_hooks().traps_exits = true;
}

void partition::enqueue(caf::mailbox_element_ptr x, caf::execution_unit* ctx) {
  super::enqueue(std::move(x), runtime_of(this).threads_or(ctx));
}

void partition::launch(caf::execution_unit* ctx, bool lazy, bool hide) {
  runtime_of(this).plane().partitions().launched();
  super::launch(runtime_of(this).threads_or(ctx), lazy, hide);
}

caf::resumable::resume_result partition::resume(caf::execution_unit* ctx,
                                                std::size_t most) {
  return runtime_of(this).mailbox.resume(ctx, most);
}

caf::invoke_message_result partition::consume(caf::mailbox_element& x) {
  auto& self = runtime_of(this);
  auto offer = self.mailbox.before_offer();
  auto result = message_runner{self, x, self.plane().now()}.consume();
  self.mailbox.after_offer(offer, x, result);
  self.after_message();
  if (auto* turns = self.turns())
    turns->after_message();
  return result;
}

bool partition::cleanup(caf::error&& reason, caf::execution_unit* host) {
  auto& self = runtime_of(this);
  self.forget_hooks();
  if (getf(is_cleaned_up_flag))
    return super::cleanup(std::move(reason), host);
  self.end_turns();
  bool has_stopped = self.life.state() == life_state::stopped;
  auto text = has_stopped ? "" : self.life.close_after_quit(reason);
  auto result = super::cleanup(std::move(reason), host);
  if (!has_stopped)
    self.life.report_end(text);
  self.plane().partitions().ended();
  return result;
}

} // namespace troupe
