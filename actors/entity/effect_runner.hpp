#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include <caf/actor.hpp>

#include <troupe/actors/caller/event_loop.hpp>
#include <troupe/actors/entity/effect_pool.hpp>
#include <troupe/actors/entity/outbox_link.hpp>
#include <troupe/actors/member/entity_service.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/effects/effect_queue.hpp>

namespace troupe::entities {

/// Performs the items of a node's `effect_queue`.
///
/// A message to a partition actor carries a `stream_place`, as a feed's message
/// does, so the receiver deduplicates it. A message to an outlet carries its
/// id.
///
/// Threads: any.
class effect_runner {
public:
  /// Without `use_threads`, effects run on the event loop, as a simulation
  /// needs.
  effect_runner(caf::actor_system& system, data_plane& plane, event_loop& loop,
                entity_service& caller, bool use_threads);

  void add_effects(const entity_type& type, std::size_t threads);
  void replace_effect(const effect& replacement);
  /// A second call replaces the function.
  void add_mirror(std::string_view region, std::string_view name,
                  effect_function function);
  /// In the order of their declaration.
  std::vector<std::string> mirrors_of(std::string_view region);
  /// Of all regions. It is cheap to read.
  std::size_t mirror_count() const { return mirror_count_; }
  void add_outlet(const std::string& name, caf::actor outlet);
  bool has_outlet(std::string_view name);

  void add(const outbox_link_ptr& source, const outgoing_ptr& entry);
  std::set<destination> stalled_since(boot_time before);
  void stop();
  void join();
  /// The effects and mirrors whose functions are running.
  std::set<std::string> running();

private:
  using item = effect_queue<outbox_link>::item;
  /// Takes the outcome of one attempt, on any thread.
  using report = std::function<void(caf::error)>;

  /// Calls its argument at its end.
  using call_task = std::function<void(std::function<void()>)>;

  struct mirror {
    std::string region;
    std::string name;
    effect declared{};
  };

  /// Needs the lock.
  const effect* effect_for(const entity_type& of, const outgoing& entry) const;
  void start(const std::string& lane);
  /// Starts the waiting calls of jobs for which this destination has room.
  void start_calls(effect_turns<call_task>& turns);
  bool may_call(const item& job, const call& next);
  bool may_start(const outbox_link& source, const outgoing& entry);
  void run(
      const std::string& lane, const item& next,
      const std::function<void()>& at_end = [] {});
  void finished(const std::string& lane, const item& done,
                const caf::error& error);
  void run_effect(const item& next, const outgoing& entry);
  void run_call(const item& next, const outgoing& entry, const report& done);
  void send_message(const item& next, const outgoing& entry, report done);

  caf::actor_system& system_;
  data_plane& plane_;
  event_loop& loop_;
  entity_service& caller_;
  const bool use_threads_;
  std::atomic<bool> stopped_{false};
  std::atomic<std::size_t> mirror_count_{0};
  /// Jobs take only a small part of the node's limits for procedures, queries
  /// and asks. Only the event loop uses this.
  text_map<effect_turns<call_task>> calls_;
  std::mutex mutex_; // guards the rest
  effect_queue<outbox_link> queue_;
  text_map<caf::actor> outlets_;
  std::list<mirror> mirrors_;
  std::list<std::pair<std::string_view, std::string_view>>
      running_; // region and type
  // Both by `effect::identity`.
  std::map<const void*, std::shared_ptr<const effect_function>> functions_;
  std::map<const void*, effect_pool> pools_;
};

} // namespace troupe::entities
