#pragma once

#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include <troupe/actors/entity/cache_budget.hpp>
#include <troupe/actors/entity/effect_runner.hpp>
#include <troupe/actors/entity/entity_client.hpp>
#include <troupe/actors/entity/find_service.hpp>
#include <troupe/actors/entity/read_ahead.hpp>
#include <troupe/actors/entity/view_service.hpp>
#include <troupe/actors/entity/watch_service.hpp>
#include <troupe/actors/member/entity_service.hpp>
#include <troupe/actors/partition/partition_context.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe {
class member;
} // namespace troupe

namespace troupe::entities {

/// The entity types of one node, and the parts that serve them.
///
/// Threads: any.
class entity_runtime final : public entity_service {
public:
  enum class threads { real, simulated };

  /// The member's runtime, which is created on first use.
  static entity_runtime& of(member& node, threads kind);

  entity_runtime(caf::actor_system& system, data_plane& plane, threads kind);

  /// Registers a type, and leads the messages of its router into the client.
  /// Returns the factory of its partitions.
  partition_factory add_type(const entity_type& type, std::uint32_t partitions,
                             std::size_t effect_threads);
  void add_mirror(std::string_view region, std::string_view name,
                  effect_function function);
  mistake_list& mistakes() { return client_.mistakes(); }
  /// For simulations, whose partitions alone say whether they are idle.
  bool is_idle();
  const bool is_simulated;
  effect_runner& effects() { return effects_; }
  /// Must be called once before a durable partition starts.
  void use_store(std::shared_ptr<record_provider> records,
                 std::size_t cache_bytes) {
    records_ = std::move(records);
    budget_.emplace(cache_bytes, object_memory_);
  }
  /// Set in simulations; see `object_environment::check_replay`.
  std::function<void(const entity_type&, const std::string& key,
                     const object& live,
                     const std::function<std::unique_ptr<object>()>& replay)>
      check_replay;

  // -- for partitions ---------------------------------------------------------

  record_provider& records() { return *records_; }
  cache_budget& budget() { return budget_.value(); }
  object_budget& object_memory() { return object_memory_; }
  /// It waits only behind work for about as many bytes.
  void post_object_work(std::size_t bytes, std::function<void()> work);
  read_ahead& reader() { return reader_; }
  find_service& finds() { return finds_; }
  view_service& views() { return views_; }
  entity_client& client() { return client_; }
  void add_link(const outbox_link_ptr& link);
  /// Sends committed outbox entries.
  void dispatch(const outbox_link_ptr& source,
                std::vector<outgoing_ptr> entries);

  // -- entity_service ---------------------------------------------------------

  errc start(call&& request) override;
  void start_and_wait(call&& request) override;
  const entity_type* find_type(std::string_view region) override;
  errc start_external(const entity_type& type, call&& request) override;
  void flush() override { client_.flush(); }
  void run_batch(const entity_type& type, partition_id partition,
                 std::string batch, bool takes_deferred,
                 completion done) override;
  std::unique_ptr<key_watch> watch(const entity_type& type, std::string key,
                                   watch_callback callback) override;
  std::function<bool()> barrier() override { return client_.barrier(); }
  entity_backlog backlog() override;
  mistake_list::entries program_mistakes() override { return mistakes().all(); }
  void stop() override;
  void join() override;
  std::set<std::string> running_functions() override {
    return effects_.running();
  }

private:
  void add_unhosted(entity_backlog& to);
  view_service::local_views local_views();
  errc submit(call&& request);

  caf::actor_system& system_;
  data_plane& plane_;
  open_requests requests_;
  entity_client client_;
  find_service finds_{requests_, plane_};
  watch_service watches_;
  view_service views_{client_, [this] { return local_views(); }};
  effect_runner effects_;
  std::shared_ptr<record_provider> records_;
  object_budget object_memory_;
  std::optional<cache_budget> budget_;
  read_ahead reader_;
  std::mutex mutex_; // guards the rest
  text_map<const entity_type*> types_;
  std::vector<caf::strong_actor_ptr> gateways_;
  text_map<std::weak_ptr<outbox_link>> links_;
  std::unique_ptr<effect_pool> object_threads_ =
      std::make_unique<effect_pool>(4, thread_name{"troupe.object"});
};

} // namespace troupe::entities
