#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>

#include <troupe/actors/caller/event_loop.hpp>
#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/actors/entity/mistake_list.hpp>
#include <troupe/actors/entity/outbox_link.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/node/shared_limit.hpp>
#include <troupe/cluster/entity/caller/dispatcher.hpp>
#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/caller/result_waiter.hpp>

namespace troupe::entities {

/// Both clocks of a started node.
moment now_of(const data_plane& plane);
/// Differs for each run of each node.
std::string run_id_of(const data_plane& plane);

/// Connects a node's `dispatcher` to its data plane, and runs its procedures.
/// A batch travels as the request `("", request_kind::batch, bytes)`, a form
/// that neither HTTP nor a feed can produce.
///
/// Threads: any. Completions run on the event loop.
class entity_client final : public procedure_environment,
                            private dispatcher::directory {
public:
  entity_client(caf::actor_system& system, data_plane& plane,
                open_requests& requests, bool is_simulated);

  errc submit(call&& request, unsigned depth) override;
  /// Completes a call without sending it, and returns the code.
  errc refuse(call&& request, failure why);
  void send(const outbox_link_ptr& source,
            const std::vector<outgoing_ptr>& messages);

  void flush();
  /// Counts the procedure, and reports its failure.
  void procedure_ended(const call& request, const outcome& result,
                       boot_time duration);

  std::function<bool()> barrier();
  text_map<std::string> stalled_since(boot_time before);
  void stop();
  mistake_list& mistakes() { return mistakes_; }
  /// Only for tasks of the loop.
  result_waiter& results() { return results_; }
  event_loop& loop() { return loop_; }

  boot_time steady_now() override { return plane_.now(); }
  wall_time wall_now() override { return now_of(plane_).wall; }
  std::uint32_t cluster_release() override { return plane_.cluster_release(); }
  key_layout layout_of(std::string_view region) override;
  void after(boot_time delay, std::function<void()> task) override {
    loop_.after(delay, std::move(task));
  }

private:
  bool is_durable(std::string_view region) override;
  bool takes_deadlines() override {
    return plane_.level() >= map_level_deadlines;
  }
  bool is_blocked_by_restart(std::string_view region,
                             partition_id partition) override;
  node_id owner_of(std::string_view region, partition_id partition) override;
  void ask(std::string_view region, partition_id partition, request_kind kind,
           std::string bytes, completion done) override;
  bool is_deleted(std::string_view region) override {
    auto* found = plane_.find(region);
    return !found || found->deleted;
  }
  bool has_stopped() override { return stopped_; }
  void report_mistake(std::string_view region,
                      const std::string& text) override {
    mistakes_.add(region, text);
  }
  bool is_blocked() override { return plane_.blocklist().blocks_current(); }
  const void* node() override { return &plane_; }

  using lock = std::unique_lock<std::mutex>;

  errc ask_partition_actor(call&& request);
  failure check_running();
  void begin_span(call& request, unsigned depth);
  void measure(const finished_call& finished, region_meter& meter);
  failure add_procedure(call& request, unsigned depth);
  boot_time flush_time();
  void schedule(lock guard, bool may_flush = true);
  void transmit(dispatcher::batch& batch, const caf::strong_actor_ptr& sender,
                caf::execution_unit* context);
  void discard(std::string_view region);
  void tick();
  void on_reply(std::uint64_t id, caf::type_erased_tuple& reply);
  void read_ahead(const dispatcher::read& request);
  partition_id partition_of_call(const call& request);
  void report(const call& request, const char* role, std::string error);
  void complete(const call& request, const outcome& result);
  void await_result(finished_call deferred);
  void complete(finished_calls calls);

  data_plane& plane_;
  open_requests& requests_;
  const bool is_simulated_;
  mistake_list mistakes_;
  result_waiter results_{*this};
  std::mutex mutex_;                     // guards the rest, but for `loop_`
  std::optional<dispatcher> dispatcher_; // from the first use after the start
  std::set<std::uint64_t> procedures_;   // and deferred calls
  std::uint64_t last_procedure_ = 0;
  std::size_t deferred_calls_ = 0;
  std::size_t procedure_bytes_ = 0;
  shared_limit procedure_shares_; // of `procedures_max`
  bool flush_posted_ = false;
  boot_time wave_timer_ = boot_time::max(); // the earliest delayed flush
  bool tick_posted_ = false;
  std::atomic<bool> stopped_{false};
  event_loop loop_;
};

} // namespace troupe::entities
