#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/proto/topic.pb.h>

namespace troupe::topics {

/// The order keeps the subscribers of a node, and of an actor, together.
struct subscriber_id {
  node_start node;
  std::uint64_t actor = 0;
  std::uint64_t id = 0; // differs for each subscription of that node

  friend auto operator<=>(const subscriber_id&, const subscriber_id&) = default;
};

using subscriber_visitor =
    std::function<void(const Address& address, std::string_view request)>;
using key_filter = std::function<bool(std::string_view key)>;

/// The subscribers of one partition's keys, and the changes to that list which
/// the publisher has not handled yet.
///
/// Invariants: [INV-TOPIC-5] in README.md.
/// Threads:    none of its own.
class subscriber_table {
public:
  struct subscriber {
    const std::string* type; // of the request
    std::string request;
  };
  using subscribers = std::map<subscriber_id, subscriber>;
  using change_kind = proto::PresenceChange::Kind;

  explicit subscriber_table(std::string cluster)
      : cluster_(std::move(cluster)) {}

  const std::string& cluster() const { return cluster_; }
  std::size_t size() const { return size_; }
  /// Of the keys and requests, including those in changes.
  std::size_t bytes() const { return bytes_; }
  /// Null if the key has no subscribers.
  const subscribers* find(std::string_view key) const;
  /// Visits the key's subscribers that have a request of this type.
  void each(std::string_view key, std::string_view type,
            const subscriber_visitor& visit) const;
  std::vector<std::string> keys() const;
  void count(const proto::TopicRequest::Count& which,
             proto::TopicCount& out) const;

  /// These two have no effect if they are repeated.
  void add(std::string_view key, const subscriber_id& who,
           std::string_view type, std::string request);
  void remove(std::string_view key, const subscriber_id& who, change_kind why);
  void remove_node(node_id node);

  /// Changes are recorded only for the types of requests that are given here.
  void report_changes_of(std::string_view type) { reported_.emplace(type); }
  std::size_t change_count() const { return changes_.size(); }
  const proto::PresenceChange& next_change() { return changes_.front(); }
  proto::PresenceChange take_change();

  void save(const key_filter& includes, proto::SavedTopics& to) const;
  /// The table must be empty.
  void load(proto::SavedTopics& saved);
  /// Forgets keys that another partition has taken over.
  void erase(const key_filter& includes);

private:
  using topic_map = std::map<std::string, subscribers, std::less<>>;

  Address address_of(const subscriber_id& who) const;
  const subscriber* insert(std::string_view key, const subscriber_id& who,
                           std::string_view type, std::string request);
  subscribers::iterator remove(topic_map::iterator topic,
                               subscribers::iterator one, change_kind why);
  void record(std::string_view key, const subscriber_id& who,
              const subscriber& one, change_kind kind);
  void add_change(proto::PresenceChange change);

  std::string cluster_;
  topic_map topics_;
  std::set<std::string, std::less<>> types_;
  std::set<std::string, std::less<>> reported_;
  fifo<proto::PresenceChange> changes_;
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
};

/// Adds a partition's count to the sum of a region.
void add_count(const proto::TopicCount& one, proto::TopicCount& sum);

} // namespace troupe::topics
