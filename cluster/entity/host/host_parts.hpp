#pragma once

#include <troupe/cluster/entity/execution/timer_runner.hpp>
#include <troupe/cluster/entity/host/survey.hpp>
#include <troupe/cluster/entity/jobs/job_runner.hpp>
#include <troupe/cluster/entity/objects/object_transfers.hpp>
#include <troupe/cluster/entity/splits/split_pacer.hpp>
#include <troupe/cluster/entity/splits/splitter.hpp>
#include <troupe/cluster/entity/transactions/operator_decisions.hpp>
#include <troupe/cluster/entity/views/mirror_sender.hpp>
#include <troupe/cluster/entity/views/view_builder.hpp>

namespace troupe::entities {

struct host_config {
  partition_id partition = 0;
  record_source* records = nullptr; // null unless the region is durable
  splitter::limits split_limits{};
  std::size_t idle_cursors = idle_cursors_max;
};

/// The components of one `host`, on which its duties and control calls work.
/// Each uses only those above it.
struct host_parts {
  host_parts(const entity_type& type, host_config where,
             host_environment& environment, entity_gate::call_runner run_call)
      : config(where),
        context{type, environment, data, where.partition},
        gate{context, transactions, steps,
             inboxes, results,      std::move(run_call)} {
    if (context.objects)
      transfers.emplace(data, context.object_records, *context.objects,
                        context.now.steady);
  }

  const host_config config;
  store data{config.records};
  host_context context;
  std::optional<object_transfers> transfers; // if the entity type has objects
  outbox sender{context};
  backpressure limiter{context};
  executor handlers{context, sender, limiter};
  inbox_runner inboxes{context, handlers, limiter};
  timer_runner timers{context, handlers, inboxes};
  call_results results{context, sender};
  step_sender steps{context, sender};
  transaction_runner transactions{context, handlers, inboxes,
                                  sender,  steps,    results};
  entity_gate gate;
  operator_decisions decisions{context, steps, gate};
  call_sender job_calls{context, sender, steps};
  job_runner jobs{context, job_calls, inboxes};
  view_builder views{context, handlers};
  mirror_sender mirrors{context, sender};
  survey findings{context, job_calls};
  splitter splits{context, sender, config.split_limits};
  split_pacer split_pace{config.split_limits.page_records};
};

} // namespace troupe::entities
