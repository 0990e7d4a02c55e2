#pragma once

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/message/message_extra.hpp>

namespace troupe {

/// Of a routed message.
message_credit credit_of(const caf::mailbox_element& x,
                         const message_extra* extra);

/// Takes one message through admission, deduplication, its handler and the
/// commit of its events. It lives for that one message.
class message_runner {
public:
  using result = caf::invoke_message_result;

  message_runner(partition_runtime& self, caf::mailbox_element& message,
                 boot_time now)
      : self_(self), message_(message), now_(now) {}

  /// This thread begins to run a partition's mailbox.
  static void run_begins();
  result consume();
  /// For a message that has been admitted. Its task usually takes `task_time`.
  result run(boot_time task_time = {});
  /// Answers a routed message without running it.
  void refuse(const caf::error& why);
  /// Runs a message that has not come through the mailbox, inside the current
  /// one. `is_caused` is as in `request_context`. False: its handler has
  /// failed.
  static bool run_nested(partition_runtime& self,
                         caf::mailbox_element_ptr message, bool is_caused);
  /// The same with this function in place of the actor's behavior.
  static void run_nested(partition_runtime& self, caf::mailbox_element& message,
                         const std::function<void()>& handler);
  /// A typed handler that returns its reply runs *untracked*, without stages
  /// and without an entry in the ledger. This adds both to such a message.
  static void track_current();

private:
  message_class classify();
  result defer();
  result run_nested();
  result run_direct();
  caf::strong_actor_ptr end_registration();
  result run_routed();
  void find_encoded_handler(const message_extra* extra);
  bool try_untracked();
  void track();
  void run_encoded();
  result end_tracked(result outcome);
  result run_handler(const message_extra* extra);
  result run_timed(const message_extra& extra);
  errc check_deadline(const time_limit& limit);
  result run_traced(const message_extra& extra);
  bool is_refused(const message_extra* extra);
  bool is_refused_by_position(const stream_place& place);
  void refuse_blocked();
  void refuse_now(const caf::error& why);
  bool answers_itself();
  void respond_to_exception(bool has_acted);
  void count_done(const message_credit& credit);
  void push_stages(bool has_acted);
  void pop_stages();
  bool has_promise() const { return message_.stages.size() < 2; }
  template <class T>
  void respond(T&& value) {
    track_current();
    self_.mailbox.make_promise().deliver(std::forward<T>(value));
  }

  partition_runtime& self_;
  caf::mailbox_element& message_;
  const boot_time now_;
  boot_time task_time_{0};
  const caf::error* refusal_ = nullptr;
  request_scope* scope_ = nullptr;
  const std::function<void()>* handler_ = nullptr;
  const handler_traits* encoded_handler_ = nullptr;
  std::string_view encoded_;
  bool is_tracked_ = false;
  bool had_stages_ = false; // before it was tracked
  bool begins_ = true;      // it is not refused
  bool is_nested_ = false;
  bool is_caused_ = false;
  bool has_failed_ = false; // the handler of a direct message
  // A promise takes these three out of the message.
  caf::message_id id_;
  responder::caller_id caller_ = nullptr;
  node_id origin_;
};

} // namespace troupe
