#pragma once

#include <functional>
#include <set>
#include <string>

#include <caf/event_based_actor.hpp>

#include <troupe/actors/partition/waiting_requests.hpp>
#include <troupe/cluster/entity/format/request_kind.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe::entities {

class entity_runtime;

/// The requests to a partition that wait for the node's other threads: those
/// whose records are being read, and queries that are being gathered.
///
/// Threads: none of its own; used inside the actor `self`.
class pending_reads : private waiting_requests {
public:
  /// Runs a batch or a query. Of an `impatient_batch`, it runs only the calls
  /// before the first miss.
  using batch_runner =
      std::function<caf::message(const std::string&, request_kind)>;

  pending_reads(caf::event_based_actor& self, entity_runtime& runtime)
      : self_(self), runtime_(runtime) {}

  using waiting_requests::clear;
  using waiting_requests::empty;
  using waiting_requests::refuse_all;

  /// The actor's behavior must include these.
  caf::message_handler handlers(const batch_runner& run);

  /// Takes the current request. `region` has static storage.
  void gather(std::string_view region, const std::string& query);
  /// Takes the current request, unless there is no room for its reads.
  bool await_records(partition_key partition, request_kind kind,
                     const std::string& batch,
                     const std::set<record_name>& missing);

private:
  caf::event_based_actor& self_;
  entity_runtime& runtime_;
};

} // namespace troupe::entities
