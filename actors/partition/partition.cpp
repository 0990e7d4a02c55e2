#include <troupe/actors/partition/partition.hpp>

#include <stdexcept>

#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/router/region.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

partition_runtime& runtime_of(const caf::scheduled_actor* actor) {
  return partition_runtime::of(*static_cast<const partition*>(actor));
}

caf::result<caf::message> no_handler(caf::scheduled_actor* self,
                                     caf::message_view& x) {
  auto& content = x.content();
  auto& region = runtime_of(self).region();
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

void schedule_tick(partition* self, std::chrono::nanoseconds period,
                   const partition_hooks::timer& callback) {
  self->delayed_send(self, period, partition_tick{[=] {
                       if (!*callback)
                         return;
                       schedule_tick(self, period, callback); // it may throw
                       (*callback)();
                     }});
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

void partition::every(std::chrono::nanoseconds period,
                      std::function<void()> f) {
  if (period.count() <= 0)
    throw std::invalid_argument{"the period of a timer must be positive"};
  schedule_tick(this, period, partition_hooks::make_timer(std::move(f)));
}

void partition::on_start(std::function<void(troupe::epoch)> hook) {
  runtime_of(this).own_hooks().set_start(std::move(hook));
}

void partition::on_pause(std::function<void()> hook) {
  runtime_of(this).own_hooks().pause = std::move(hook);
}

bool partition::is_pausing() const {
  return runtime_of(this).life->is_stopping();
}

void partition::before_stop(std::function<void()> hook) {
  runtime_of(this).own_hooks().stop = std::move(hook);
}

void partition::on_save(std::function<std::string()> hook) {
  runtime_of(this).own_hooks().save = std::move(hook);
}

void partition::on_load(std::function<void(std::string_view)> hook) {
  runtime_of(this).own_hooks().load = std::move(hook);
}

void partition::on_keys(std::function<void(const key_changes&)> hook) {
  runtime_of(this).own_hooks().set_keys(std::move(hook));
}

void partition::add_event_handler(
    const google::protobuf::Message& prototype,
    replication::event_handlers::function handler) {
  runtime_of(this).events().handlers().add(prototype, std::move(handler));
}

void partition::persist(const std::string& key,
                        const google::protobuf::Message& event) {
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

void partition::when_kept(std::function<void()> f) {
  runtime_of(this).own_hooks().call_after_commit(std::move(f));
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
  runtime_of(this).plane().partition_launched();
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
  self.plane().partition_ended();
  return result;
}

} // namespace troupe
