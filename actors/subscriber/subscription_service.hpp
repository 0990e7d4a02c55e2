#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/actors/subscriber/actor_watches.hpp>
#include <troupe/actors/subscriber/subscriber.hpp>
#include <troupe/actors/subscriber/table_requests.hpp>
#include <troupe/cluster/topic/topic_hub.hpp>

namespace troupe::topics {

/// Connects a node's `topic_hub` to its partitions and its subscribers.
///
/// Threads: any. The hub is used only on the event loop.
class subscription_service final : public node_subscriptions,
                                   private hub_environment {
public:
  explicit subscription_service(data_plane& plane);

  void submit(subscription_request&& request) override;
  void perform(subscription_request&& request) override;
  void perform(hub_request&& request, calls::completion done) override;
  /// For a subscriber that is no actor. `type` has static storage.
  std::unique_ptr<calls::stream_handle>
  subscribe(const region_plane& region, std::string key, std::string_view type,
            std::string request, item_callback callback);
  void count(const region_plane& region, std::optional<std::string> key,
             count_callback done);
  /// Ends all subscriptions and watches, and refuses new ones.
  void stop();

private:
  class handle;
  using subscriber_ptr = boost::intrusive_ptr<subscriber>;

  node_start self() override;
  key_layout layout_of(std::string_view region) override;
  void deliver(std::string_view region, std::string_view key,
               std::span<const proto::TopicItem* const> items,
               std::span<subscription* const> to) override;

  /// For those who may outlive the node.
  actor_watches::poster poster();
  void run_all();
  void run(subscription_request& request);
  void watch(std::uint64_t actor, subscription_request& request);
  void add(const region_plane& region, const std::string& key,
           const subscriber_ptr& one);
  void drop(const topic_hub::removal& removed);
  void remove_actor(std::uint64_t actor, bool has_exited);
  void shed_backlogs();
  void schedule();
  void flush();
  void tick();

  data_plane& plane_;
  const context_ptr context_{new subscriber_context};
  std::atomic<std::uint64_t> last_outsider_{0};
  topic_hub hub_{*this};
  actor_watches watches_;
  std::vector<subscription_request> early_; // until the node has started
  std::uint64_t last_batch_ = 0;
  boot_time next_tick_ = boot_time::max();
  bool has_flush_ = false;
  bool is_stopped_ = false;
  open_requests requests_; // last, so that its loop ends first
};

} // namespace troupe::topics
