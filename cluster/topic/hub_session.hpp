#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/growth.hpp>
#include <troupe/cluster/topic/limits.hpp>
#include <troupe/cluster/topic/subscription.hpp>
#include <troupe/proto/topic.pb.h>

namespace troupe::topics {

/// The region's name outlives the hub.
using partition_name = std::pair<std::string_view, partition_id>;

/// A request to a partition. It needs one result, which may be an error.
struct hub_request {
  partition_name to;
  std::uint64_t id = 0;
  std::string bytes{}; // a TopicRequest, or else a TopicJoin
  // Of a join.
  subscription_ptr joining{};
  std::string key{};
};

/// What a hub needs from its node. No function may call the hub.
class hub_environment {
public:
  virtual node_start self() = 0;
  /// With a count of 0 while no request can be sent.
  virtual key_layout layout_of(std::string_view region) = 0;
  /// Gives these items, which belong to one key, to each of these subscribers.
  /// After an item of the kind END, the hub has forgotten them.
  virtual void deliver(std::string_view region, std::string_view key,
                       std::span<const proto::TopicItem* const> items,
                       std::span<subscription* const> to) = 0;

protected:
  ~hub_environment() = default;
};

/// A node's session with one partition, and the subscriptions in it.
///
/// It is opened first, and then has one poll in flight. Joins and leaves are
/// separate requests, and each is repeated until it has an answer.
///
/// Invariants: [INV-TOPIC-1..2] in README.md.
/// Threads:    none of its own.
class hub_session {
public:
  static constexpr std::size_t joins_max = 256; // in flight
  /// Subscriptions that the hub must end, and why.
  using refusals = std::vector<std::pair<subscription_ptr, failure>>;

  /// `index` and `last_id`, which numbers requests and sessions, are the hub's.
  hub_session(partition_name name, hub_environment& environment,
              subscription_index& index, std::uint64_t& last_id)
      : name_(std::move(name)),
        environment_(environment),
        index_(index),
        last_id_(last_id) {}

  const partition_name& name() const { return name_; }
  std::vector<subscription_ptr> subscriptions() const;

  void add(const subscription_ptr& one, const std::string& key);
  void remove(subscription& one, bool has_exited);
  /// Gives the subscriber a gap, and repeats its request.
  void renew(subscription& one);
  /// Repeats its request without a gap.
  void repeat(subscription& one);
  void deliver(subscription& to, const proto::TopicItem& item);

  void take_requests(std::vector<hub_request>& out);
  /// `bytes` are a TopicAnswer, or the text of the error.
  refusals finished(time now, std::uint64_t id, errc code,
                    std::string_view bytes);
  void tick(time now);
  /// When it has a request to repeat.
  time next_retry() const { return std::min(resume_at_, rejoin_at_); }
  /// It has subscribers, and its partition should have answered by now.
  bool is_stalled(time now) const;
  bool is_unused(time now) const;

  /// The keys belong to this modulus from now on; 0: to none yet.
  std::uint32_t modulus() const { return modulus_; }
  void set_modulus(std::uint32_t modulus);
  /// After a split: continues the parent's session, from its position.
  void inherit(const hub_session& parent);
  /// Gives each key to the session that `owner_of` returns.
  void divide(const std::function<hub_session&(std::string_view)>& owner_of);
  /// Items may be lost, so all subscribers get a gap and join a new session.
  void restart();

  using member_saver =
      std::function<void(const subscription&, proto::SavedHub::Member&)>;
  using member_loader = std::function<subscription_ptr(
      std::string_view region, proto::SavedHub::Member&)>;
  void save(proto::SavedHub::Session& to, const member_saver& add) const;
  /// The session must be new.
  void load(proto::SavedHub::Session& from, const member_loader& make);

private:
  using items = std::span<const proto::TopicItem* const>;

  proto::TopicSession id() const;
  hub_request make_request(proto::TopicRequest& request);
  void take_joins(std::vector<hub_request>& out);
  void renew_all(topic& of);
  void forget_ended();
  void repeat_requests();
  static bool may_be_anothers(errc code, subscription& one);
  void join_finished(time now, const subscription_ptr& one, bool has_succeeded);
  void leave_finished(time now, const proto::TopicAnswer& answer);
  void poll_finished(time now, const proto::TopicAnswer& answer,
                     bool is_unknown);
  void back_off(time now);
  void add_leave(std::string_view key, std::uint64_t actor, std::uint64_t id,
                 bool has_exited);

  void deliver(const proto::TopicAnswer& answer);
  void deliver_single(const proto::TopicItem& item);
  void deliver_to_all(topic& to, items run);

  const partition_name name_;
  hub_environment& environment_;
  subscription_index& index_;
  std::uint64_t& last_id_;
  std::map<std::string, topic, std::less<>> topics_;
  std::uint32_t modulus_ = 0;

  incarnation started_; // of the hub, when it opened the session
  std::uint64_t serial_ = 0;
  std::optional<proto::TopicPosition> position_; // none: it is not open
  std::uint64_t poll_id_ = 0;                    // or of the open; 0: none
  unsigned failures_ = 0;
  time resume_at_ = time::max(); // of its requests, after a failure
  time answered_at_ = time::max();
  time used_at_ = time::max();

  fifo<subscription_ptr> waiting_; // to join
  std::size_t removed_ = 0;        // since `forget_ended`
  std::map<std::uint64_t, subscription_ptr> joins_;
  std::vector<subscription_ptr> delayed_; // until `rejoin_at_`
  unsigned join_failures_ = 0;
  time rejoin_at_ = time::max();

  fifo<proto::TopicRequest::Leave::Entry> leaves_;
  std::uint64_t leave_id_ = 0;
  std::size_t leaves_in_flight_ = 0; // the first of `leaves_`
};

} // namespace troupe::topics
