#pragma once

#include <string_view>

#include <caf/mailbox_element.hpp>
#include <google/protobuf/message.h>

#include <troupe/actors/plane/endpoint/ledger.hpp>
#include <troupe/actors/plane/message/held_output.hpp>

namespace troupe {

class partition_runtime;

/// Gives each request of a partition one response, after the commit of its
/// events and within the lease.
///
/// Invariants: [INV-GATE-1], [INV-KEEP-1] in cluster/README.md.
/// Threads:    any, because other actors may hold promises. Broken promises are
///             handled in the partition's thread.
class responder {
public:
  using caller_id = const caf::actor_control_block*;

  explicit responder(partition_runtime& self) : self_(self) {}

  ledger open;

  // See `partition_endpoint`.
  void respond(caf::mailbox_element_ptr response, bool has_acted,
               bool is_direct, caf::execution_unit* context);
  node_path forwarded(const caf::strong_actor_ptr& caller,
                      caf::message_id request);
  void promise_dropped(caller_id caller, caf::message_id request);

  /// Responds with a handler's result. False: this needs a promise.
  bool try_return(caf::mailbox_element& request, caf::message& result);
  /// The same without a `caf::message`, for a small reply to another node
  /// or to a ticket.
  bool try_return(caf::mailbox_element& request, std::string_view type,
                  const google::protobuf::Message& result);
  /// Without the lease, the caller gets `outcome_unknown` instead.
  void send(caf::mailbox_element_ptr response, bool has_lease,
            caf::execution_unit* context);
  void send(const replication::held_bytes& response, bool has_lease) {
    send(response.to, response.asked, response.payload(), has_lease);
  }
  /// The nodes that a message has visited, ending with this node.
  node_path path_of(node_id origin, caf::mailbox_element& message) const;

  void fail(const ledger::list<ledger::request>& requests,
            const caf::error& error);
  /// An exception has destroyed the request's promise.
  void mark_broken(caller_id caller, caf::message_id request);
  /// The last two arguments name the request whose handler has thrown.
  void fail_broken(const caf::error& error, caller_id caller,
                   caf::message_id request);
  /// The actor is ending.
  void fail_all(const caf::error& error);

private:
  bool needs_no_promise(const caf::mailbox_element& request) const;
  bool close_returned(caf::mailbox_element& request);
  void release(const caf::strong_actor_ptr& caller, caf::message_id request,
               std::string_view payload);
  void send(const caf::strong_actor_ptr& caller, caf::message_id request,
            std::string_view payload, bool has_lease);
  caf::error check_travel(const caf::type_erased_tuple& response);
  ledger::ended close(caller_id caller, caf::message_id request);
  ledger::ended close_unanswered(caller_id caller, caf::message_id request,
                                 bool has_failed);
  ledger::list<ledger::request> take_broken();
  void fail_after_commit(const ledger::request& request,
                         const caf::error& error);
  caf::error after_handler(const ledger::request& request,
                           const caf::error& error) const;

  partition_runtime& self_;
  rare<ledger::list<ledger::request>> broken_;
};

} // namespace troupe
