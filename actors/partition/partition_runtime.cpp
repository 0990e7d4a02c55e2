#include <troupe/actors/partition/partition_runtime.hpp>

#include <algorithm>
#include <stdexcept>

#include <caf/actor_system.hpp>

#include <troupe/actors/partition/publisher.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

partition_runtime::partition_runtime(partition& actor,
                                     partition_context context)
    : partition_endpoint(std::move(context.region), context.key, context.epoch),
      mailbox(actor),
      life(*this, !context.epoch),
      responses(*this) {
  if (context.state.present)
    own_hooks().state = std::move(context.state);
  if (region().durable)
    journal_ =
        std::make_unique<replication::journal>(*this, *plane().replication());
}

partition_runtime::~partition_runtime() {
  delete feeds_.exchange(nullptr);
  delete commands_.exchange(nullptr);
}

partition_hooks& partition_runtime::own_hooks() {
  if (!hooks_)
    hooks_ = std::make_unique<partition_hooks>(*this);
  return *hooks_;
}

publisher& partition_runtime::own_topics() {
  if (!topics_)
    topics_ = std::make_unique<publisher>(*this);
  return *topics_;
}

feed_progress& partition_runtime::own_feeds() {
  if (!feeds())
    feeds_ = new feed_progress;
  return *feeds();
}

commands& partition_runtime::own_commands() {
  if (!commands())
    commands_ = new troupe::commands{*this};
  return *commands();
}

registrations& partition_runtime::own_registrations() {
  if (!registered_) {
    registered_ = std::make_unique<registrations>(*this);
    if (life.state() == life_state::running)
      registered_->resume();
  }
  return *registered_;
}

std::string partition_runtime::save_extras() const {
  auto out = commands() ? commands()->save() : "";
  if (registered_)
    registered_->save(out);
  return out;
}

void partition_runtime::load_registrations(const proto::KeptState& part) {
  if (part.timers_size() + part.records_size() > 0)
    own_registrations().load(part);
}

void partition_runtime::load_registrations(const proto::KeptEvents& part) {
  if (part.timers_size() + part.records_size() > 0)
    own_registrations().load(part);
}

turn_driver& partition_runtime::own_turns() {
  if (!turns_)
    turns_ = std::make_unique<turn_driver>(*this);
  return *turns_;
}

bool partition_runtime::can_wait() const {
  return std::ranges::any_of(mailbox.declared_handlers(), [](auto& one) {
    return one.returns != handler_traits::result::value;
  });
}

void partition_runtime::end_turns() {
  if (auto ended = std::move(turns_))
    ended->return_mail();
}

replication::event_batch& partition_runtime::events() {
  return journal_ ? journal_->events : own_hooks().volatile_events();
}

TROUPE_IN_PLACE void partition_runtime::prefetch_for_run() {
  if (journal_)
    troupe::prefetch(journal_.get(), sizeof *journal_);
  if (!region().api) // most typed handlers run untracked
    responses.open.warm();
}

void partition_runtime::forget_hooks() {
  if (hooks_)
    hooks_->clear();
  if (journal_)
    journal_->forget_hooks();
  if (auto* open = commands())
    open->clear();
  if (registered_)
    registered_->end();
  topics_.reset();
}

TROUPE_IN_PLACE void partition_runtime::after_message() {
  if (auto* open = commands())
    open->record_ended();
  if (registered_) [[unlikely]]
    registered_->after_message();
  if (topics_) [[unlikely]]
    topics_->after_message();
}

// Another node's router needs reports, so that it can send more.
TROUPE_IN_PLACE void
partition_runtime::return_credit(const message_credit& credit) {
  constexpr auto relaxed = std::memory_order_relaxed;
  auto& [router, payload_bytes] = credit;
  if (payload_bytes > 0)
    plane().counters().mailbox_payload.add(0 - payload_bytes);
  if (!router) {
    local_done.store(local_done.load(relaxed) + 1, relaxed);
    if (payload_bytes > 0)
      local_payload.fetch_sub(payload_bytes, relaxed);
    return;
  }
  auto& limits = plane().cfg().settings;
  auto [sum, is_first] =
      responses.open.done(router, element_bytes + payload_bytes);
  if (is_first)
    plane().flow().will_report(address());
  if (sum.messages == limits.stream_messages_max / 4
      || sum.bytes > limits.stream_bytes_max / 4)
    plane().flow().report_soon();
}

// -- failures -----------------------------------------------------------------

std::string partition_runtime::describe(const caf::error& error) const {
  if (code_of(error) != errc::none)
    return for_people(text_of(error));
  return for_people(
      in_words([&] { return actor().home_system().render(error); }));
}

[[gnu::cold]] void
partition_runtime::report_failure(std::string where,
                                  const caf::error& error) const {
  plane().listener().handler_failed({region().name, key().partition, epoch(),
                                     std::move(where), describe(error)});
}

[[gnu::cold]] void partition_runtime::report_failure(std::string where,
                                                     std::string text) const {
  report_failure(std::move(where),
                 make_error(errc::handler_failed, std::move(text)));
}

// An event that a durable partition has refused to record has changed nothing.
bool partition_runtime::policy_ends_actor() const {
  return region().on_exception == exception_policy::restart
         && life.state() != life_state::before_stop
         && (!journal_
             || code_of(error_of(std::current_exception()))
                    == errc::handler_failed);
}

void partition_runtime::hook_failed(const char* hook) {
  auto error = error_of(std::current_exception());
  report_failure(hook, error);
  responses.fail_broken(error, nullptr, {});
}

void partition_runtime::throw_for_quit(const char* hook) const {
  auto& reason = mailbox.quit_reason();
  throw std::runtime_error{std::string{hook} + " has called quit"
                           + (reason ? ": " + describe(reason) : "")};
}

// -- partition_endpoint -------------------------------------------------------

void partition_runtime::deliver(envelope&& message,
                                caf::execution_unit* context) {
  auto element = std::move(message.element);
  // Another node's request counts as local once a partition here forwards it.
  bool is_local = message.origin == plane().cfg().self;
  bool is_forwarded =
      is_local && element->sender && remote_sender::of(element->sender);
  if (message.path.size() == 1)
    message.path = {}; // the origin is implied
  message_extra extra{std::move(message.path),
                      message.limit,
                      is_forwarded,
                      message.acted,
                      0,
                      std::move(message.place),
                      std::move(message.trace),
                      std::move(message.chain)};
  auto* wire = exactly<wire_element>(*element);
  if (!wire)
    extra.large = large_payload(*element);
  auto payload = wire ? wire->size() : extra.large;
  if (wire)
    wire->extra = std::move(extra);
  else if (extra.any())
    element = caf::mailbox_element_ptr{
        new extended_element{std::move(element), std::move(extra)}};
  plane().counters().mailbox_payload.add(payload);
  if (is_local)
    local_payload.fetch_add(payload, std::memory_order_relaxed);
  mailbox.enqueue_routed(std::move(element), context);
}

void partition_runtime::deliver_local(caf::mailbox_element_ptr element,
                                      std::size_t payload,
                                      caf::execution_unit* context) {
  if (payload > 0) {
    if (!exactly<wire_element>(*element))
      element = caf::mailbox_element_ptr{new extended_element{
          std::move(element), {{}, {}, false, false, payload, {}}}};
    plane().counters().mailbox_payload.add(payload);
    local_payload.fetch_add(payload, std::memory_order_relaxed);
  }
  mailbox.enqueue_routed(std::move(element), context);
}

void partition_runtime::deliver_remote(caf::mailbox_element_ptr element,
                                       caf::execution_unit* context) {
  plane().counters().mailbox_payload.add(
      static_cast<wire_element&>(*element).size());
  mailbox.enqueue_routed(std::move(element), context);
}

// A constructor is no handler either.
void partition_runtime::submit(subscription_request&& request) {
  request.actor = nullptr; // the mailbox must not keep its own actor alive
  if (handling_now() == this)
    return own_registrations().subscriptions.submit(request);
  mailbox.post(
      {partition_control::kind::upkeep, [this, request = std::move(request)] {
         if (!life->is_ending())
           own_registrations().subscriptions.submit(request);
       }});
}

bool partition_runtime::keep_output(std::string_view outlet,
                                    const caf::type_erased_tuple& content) {
  return journal_ && journal_->is_recording()
         && plane().level() >= map_level_registrations
         && own_registrations().outputs.add(outlet, content);
}

void partition_runtime::lease_extended() {
  if (journal_)
    journal_->output.lease_changed();
  mailbox.post({partition_control::kind::lease_extended});
}

auto partition_runtime::release_time() const -> release {
  bool buffers = buffers_output(); // read first, because a kill ends buffering
  if (!buffers && life.may_send())
    return release::now;
  return !life.is_killed() && (buffers || (journal_ && !is_gone()))
             ? release::later
             : release::never;
}

const char*
partition_runtime::deadlock_of(const caf::mailbox_element& x) const {
  if (handling_now() != this || !buffers_output() || !x.mid.is_request()
      || !x.stages.empty() || !x.sender
      || !x.sender->get()->getf(partition::is_blocking_flag))
    return nullptr;
  if (life->is_loading())
    return "a blocking request in a durable partition's start would wait for "
           "itself: use self->request(...).await";
  if (journal_->has_open_entry())
    return "a blocking request behind persist would wait for itself: ask "
           "before, or in when_kept";
  return nullptr;
}

std::string partition_runtime::next_output_id() {
  auto* at = place();
  if (!at)
    return {};
  return region().name + '/' + at->stream + '/' + std::to_string(at->series)
         + '/' + std::to_string(at->number)
         + (at->stored != 0 ? '@' + std::to_string(at->stored) : "") + '/'
         + std::to_string(feeds()->outputs++);
}

} // namespace troupe
