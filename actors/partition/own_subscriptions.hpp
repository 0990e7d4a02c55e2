#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/actors/partition/moving_records.hpp>
#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/cluster/topic/topic_hub.hpp>

namespace troupe {

struct region_plane;

/// The subscriptions and watches of a partition actor. The records say what it
/// wants. Its own `topic_hub` follows them, and is saved with the state
/// together with the items that the actor has not handled.
///
/// Invariants: [INV-TOPIC-4], [INV-TOPIC-6] in cluster/topic/README.md.
/// Threads:    the partition's.
class own_subscriptions final : private topics::hub_environment {
public:
  own_subscriptions(partition_runtime& self, moving_records& records);
  ~own_subscriptions();

  void submit(const subscription_request& request);
  /// The actor is about to handle this notice, which is not from its hub.
  void watch_ended(const unsubscribed& notice, std::string_view key);

  void resume();
  void hand_over();
  void end();

  /// False: no item waits.
  bool deliver_next();
  void after_message();

  /// The name of the subscription whose item is being handled. Empty if there
  /// is none, and for a gap.
  std::string delivering() const;
  /// The handler of its item has failed after a wait.
  void handler_failed(const std::string& name);

private:
  struct member;
  using member_ptr = boost::intrusive_ptr<member>;

  node_start self() override;
  key_layout layout_of(std::string_view region) override;
  void deliver(std::string_view region, std::string_view key,
               std::span<const proto::TopicItem* const> items,
               std::span<topics::subscription* const> to) override;

  void watch(subscription_request::kind what, const std::string& value);
  void load_hub(const std::string& saved);
  void follow(const std::string& name, bool has_missed);
  member_ptr add_member(region_plane& region, const std::string& key,
                        const std::string& type, const std::string& request);
  void remove_member(member& one);
  void push(member& to, const proto::TopicItem& item);
  void clear_backlog(member& one);
  void make_ready(member& one);
  void run(const member_ptr& one);
  void skip_after_failure(const member_ptr& one);
  void tick();
  void count_stalled(bool is_ending);

  partition_runtime& self_;
  moving_records& records_;
  std::unique_ptr<topics::topic_hub> hub_; // null unless it runs and needs one
  std::uint64_t generation_ = 0;           // of the hub
  std::map<std::string, member_ptr> members_; // by the names of their records
  fifo<member_ptr> ready_;
  const member* delivering_ = nullptr;
  // Subscribed before the hub was there. True: an earlier owner had it too.
  std::map<std::string, bool> renewed_;
  std::map<region_plane*, std::size_t> stalled_;
  boot_time next_tick_ = boot_time::max();
  bool is_active_ = false;
  bool has_watched_ = false;
};

} // namespace troupe
