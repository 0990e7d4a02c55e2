#pragma once

#include <troupe/runtime/node/backend/message_service.hpp>

namespace troupe {

/// Serves clients, schemas, watches and subscriptions.
class client_service final : public http::client_backend {
public:
  client_service(node_view& view, message_service& messages,
                 caf::actor_system& system)
      : view_(view), messages_(messages), system_(system) {}

  std::optional<v1::Welcome> welcome() override;
  failure why_stranded() override;
  bool takes_deadlines() override {
    return view_.plane().level() >= map_level_deadlines;
  }
  std::set<std::string> regions_that_keep_running() override;
  failure describe(const std::string& region, v1::Region& out) override;
  failure schema(const std::string& region, v1::Schema& out) override;
  std::shared_ptr<http::batch_observer>
  observe(const std::string& region, v1::Batch& batch, int count) override;
  failure run_batch(const std::string& region, partition_id partition,
                    std::string batch, bool takes_deferred,
                    entities::completion done) override;
  void invoke(const std::string& region, entities::call request,
              bool hides_exceptions) override;
  std::unique_ptr<entities::key_watch>
  watch(const std::string& region, std::string key,
        entities::watch_callback callback) override;
  std::unique_ptr<calls::stream_handle>
  subscribe(const std::string& region, v1::Subscribe request,
            topics::item_callback callback) override;
  void count_subscribers(const std::string& region,
                         std::optional<std::string> key,
                         topics::count_callback done) override;

private:
  /// Why this node cannot serve the region as an entity type.
  failure explain_unserved(const std::string& region);
  failure ask_actor(const std::string& region, entities::call& request,
                    bool hides_exceptions);

  node_view& view_;
  const node_view::parts& node_ = view_.node;
  message_service& messages_;
  caf::actor_system& system_;
};

} // namespace troupe
