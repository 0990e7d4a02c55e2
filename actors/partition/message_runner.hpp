#pragma once

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/message_extra.hpp>

namespace troupe {

/// Takes one message through admission, deduplication, its handler and the
/// commit of its events. It lives for that one message.
class message_runner {
public:
  using result = caf::invoke_message_result;

  message_runner(partition_runtime& self, caf::mailbox_element& message)
      : self_(self), message_(message) {}

  result consume();

private:
  message_class classify();
  result defer();
  result run_direct();
  result run_routed();
  result run_handler(const message_extra* extra);
  result run_traced(const message_extra& extra);
  bool is_refused(const message_extra& extra);
  bool is_refused_by_position(const stream_place& place);
  void refuse_blocked();
  bool is_repeated_command();
  void respond_to_exception(bool has_acted);
  void count_done(const node_start& router, std::size_t payload_bytes);
  void push_stages(bool has_acted);
  void pop_stages();
  bool has_promise() const { return message_.stages.size() < 2; }
  template <class T>
  void respond(T&& value) {
    self_.actor().make_response_promise().deliver(std::forward<T>(value));
  }

  partition_runtime& self_;
  caf::mailbox_element& message_;
  // A promise takes these two out of the message.
  caf::message_id id_;
  responder::caller_id caller_ = nullptr;
};

} // namespace troupe
