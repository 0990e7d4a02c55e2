#pragma once

#include <atomic>
#include <memory>
#include <string>

#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/commands.hpp>
#include <troupe/actors/partition/feed_offsets.hpp>
#include <troupe/actors/partition/journal.hpp>
#include <troupe/actors/partition/lifecycle_driver.hpp>
#include <troupe/actors/partition/mailbox_adapter.hpp>
#include <troupe/actors/partition/partition_hooks.hpp>
#include <troupe/actors/partition/responder.hpp>
#include <troupe/actors/partition/turn_driver.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/message/handling.hpp>

namespace troupe {

class publisher;
class registrations;

/// The feeds of a partition, and the feed message that it is handling.
struct feed_progress : feed_offsets {
  const stream_place* current = nullptr;
  std::uint32_t outputs = 0; // of the current message, to outlets
  stream_place resumed{};    // `current`, after its handler has waited
};

/// The runtime's side of a `partition`: owns its parts, and connects them with
/// the data plane. A node may have a million, so optional parts are pointers.
class partition_runtime final : public partition_endpoint {
public:
  partition_runtime(partition& actor, partition_context context);
  ~partition_runtime();

  template <class Actor>
  static partition_runtime& of(const Actor& actor) {
    return static_cast<partition_runtime&>(partition_endpoint::of(actor));
  }
  static partition_runtime& of(const caf::actor& actor) {
    return of(*caf::actor_cast<partition*>(actor));
  }
  static partition_runtime& of(const caf::strong_actor_ptr& actor) {
    return static_cast<partition_runtime&>(partition_endpoint::of(actor));
  }

  // -- parts ------------------------------------------------------------------

  mailbox_adapter mailbox;
  lifecycle_driver life;
  responder responses;
  load_sampler sampler;

  partition& actor() const { return mailbox.actor(); }
  /// Null unless the region is durable.
  replication::journal* journal() const { return journal_.get(); }
  replication::event_batch& events();
  partition_hooks* hooks() const { return hooks_.get(); }
  partition_hooks& own_hooks();
  /// Null unless the region has subscriptions.
  publisher* topics() const { return topics_.get(); }
  publisher& own_topics();
  feed_progress* feeds() const {
    return feeds_.load(std::memory_order_acquire);
  }
  feed_progress& own_feeds();
  const stream_place* place() const {
    return feeds() ? feeds()->current : nullptr;
  }

  /// Null unless it uses `once`.
  troupe::commands* commands() const {
    return commands_.load(std::memory_order_acquire);
  }
  troupe::commands& own_commands();
  /// Null unless it has timers, subscriptions or the like.
  registrations* registered() const { return registered_.get(); }
  registrations& own_registrations();
  /// The records of `once` and the registrations, as a KeptState.
  std::string save_extras() const;
  /// Takes the registrations of a KeptState or a KeptEvents.
  void load_registrations(const proto::KeptState& part);
  void load_registrations(const proto::KeptEvents& part);
  /// The key whose turn an item of this publisher takes.
  std::string turn_key(const std::string& publisher) const {
    return region().api && region().api->is_singleton ? "" : publisher;
  }
  /// Null unless its handlers have waited or been slow lately.
  turn_driver* turns() const { return turns_.get(); }
  turn_driver& own_turns();
  /// Its queued messages return to the mailbox.
  void end_turns();
  /// Some declared handler returns a task or a promise. Any thread may ask.
  bool can_wait() const;

  using partition_endpoint::set_epoch;
  caf::execution_unit* threads_or(caf::execution_unit* shared) const {
    return region().threads ? region().threads : shared;
  }
  void prefetch_for_run();
  /// Hooks may hold actors that hold this actor.
  void forget_hooks();
  /// The work between two messages.
  void after_message();

  node_id router_of(const message_credit& credit) const {
    return credit.router ? credit.router.node : plane().cfg().self;
  }
  /// The message no longer counts towards any limit.
  void return_credit(const message_credit& credit);

  // -- the current handler's events; without a journal they commit at once ----

  void commit() {
    if (auto* open = commands())
      open->before_commit();
    if (journal_)
      journal_->commit();
  }
  /// Call it after an exception. True: events were discarded, so the state
  /// differs from the log and the actor must end.
  bool roll_back(const caf::actor_control_block* caller = nullptr,
                 caf::message_id request = {}) {
    return journal_ && journal_->roll_back(caller, request);
  }
  bool is_rolled_back() const { return journal_ && journal_->is_rolled_back(); }
  bool buffers_output() const {
    return journal_ && journal_->output.is_active();
  }
  /// If the result is false, the control message `work_done` will follow.
  bool is_committed() {
    return !journal_
           || (journal_->is_settled() && !(hooks_ && hooks_->has_callbacks()));
  }

  // -- failures ---------------------------------------------------------------

  std::string describe(const caf::error& error) const;
  void report_failure(std::string where, const caf::error& error) const;
  void report_failure(std::string where, std::string text) const;
  void report(partition_report::kind what) const {
    plane().partitions().report({what, key(), epoch()});
  }
  /// These two examine the current exception.
  bool policy_ends_actor() const;
  void hook_failed(const char* hook);
  /// Turns a `quit` in the hook into an exception.
  template <class F>
  void without_quit(const char* hook, F call) {
    bool had_quit = mailbox.has_quit();
    call();
    if (!had_quit && mailbox.has_quit())
      throw_for_quit(hook);
  }

  // -- partition_endpoint -----------------------------------------------------

  caf::actor_control_block* address() const override { return actor().ctrl(); }
  bool is_gone() const override { return life.is_gone(); }
  void deliver(envelope&& message, caf::execution_unit* context) override;
  void deliver_local(caf::mailbox_element_ptr element, std::size_t payload,
                     caf::execution_unit* context) override;
  void deliver_remote(caf::mailbox_element_ptr element,
                      caf::execution_unit* context) override;
  void deliver(const fence& request) override {
    mailbox.post({partition_control::kind::fence, {}, request});
  }
  void stop() override { life.request_stop(); }
  void lease_extended() override;
  void keys_changed() override {
    mailbox.post({partition_control::kind::keys});
  }
  void submit(subscription_request&& request) override;
  ledger::list<ledger::tally> take_tallies() override {
    return responses.open.take_tallies();
  }
  release release_time() const override;
  void buffer(replication::held_output&& output) override {
    if (std::holds_alternative<replication::held_message>(output))
      plane().counters().put_off.add(1);
    journal_->output.add(std::move(output));
  }
  const char* deadlock_of(const caf::mailbox_element& x) const override;
  void respond(caf::mailbox_element_ptr response, bool has_acted,
               bool is_direct, caf::execution_unit* context) override {
    responses.respond(std::move(response), has_acted, is_direct, context);
  }
  node_path forwarded(const caf::strong_actor_ptr& caller,
                      caf::message_id request) override {
    return responses.forwarded(caller, request);
  }
  void promise_dropped(const caf::actor_control_block* caller,
                       caf::message_id request) override {
    responses.promise_dropped(caller, request);
  }
  caf::message_id add_ask(caf::behavior response_handler) override {
    return mailbox.add_ask(std::move(response_handler));
  }
  ask_chain chain_for(suspended_handler& handler,
                      const ask_chain& incoming) override {
    return own_turns().chain_for(handler, incoming);
  }
  bool owes_reply(const caf::actor_control_block* caller,
                  caf::message_id request) override {
    return responses.open.has(caller, request);
  }
  bool handles_feed_message() const override { return place() != nullptr; }
  std::string next_output_id() override;
  std::shared_ptr<void> delay_commit() override {
    return place() && journal_ ? journal_->delay_commit() : nullptr;
  }
  void send_before_commit(std::function<void()> send) override {
    journal_->send_before_commit(std::move(send));
  }
  std::shared_ptr<void> pause_feeds() override {
    return feeds() ? feeds()->brake() : nullptr;
  }
  bool keep_output(std::string_view outlet,
                   const caf::type_erased_tuple& content) override;

private:
  [[noreturn]] void throw_for_quit(const char* hook) const;

  std::unique_ptr<replication::journal> journal_;
  std::unique_ptr<partition_hooks> hooks_;
  std::unique_ptr<publisher> topics_;
  std::atomic<feed_progress*> feeds_{nullptr}; // owned; any thread reads it
  std::atomic<troupe::commands*> commands_{nullptr}; // likewise
  std::unique_ptr<turn_driver> turns_;
  std::unique_ptr<registrations> registered_;
};

} // namespace troupe
