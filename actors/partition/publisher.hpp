#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include <troupe/actors/partition/waiting_requests.hpp>
#include <troupe/cluster/topic/topic_table.hpp>

namespace troupe {

class partition_runtime;

/// Connects a partition actor with its `topic_table`. Answers leave between
/// handlers and as responses, so they wait for the commit and need the lease.
///
/// Invariants: [INV-TOPIC-3] in cluster/topic/README.md.
/// Threads:    the partition's.
class publisher {
public:
  explicit publisher(partition_runtime& self);
  ~publisher();
  publisher(const publisher&) = delete;
  publisher& operator=(const publisher&) = delete;

  /// Handles the table's next change of presence, and takes it. If it does not
  /// take it, it runs again later.
  std::function<void()> on_change;
  /// Of the partition's keys. By default, the region's number of partitions.
  std::function<std::uint32_t()> modulus;

  /// With the current epoch and modulus.
  topics::topic_table& table();
  /// The current message is this TopicRequest, which is answered later.
  void handle(const std::string& request);
  /// Returns the response to a join whose handler has returned the welcome.
  caf::message accept(const proto::TopicJoin& join, const std::string& key,
                      const google::protobuf::Message& request,
                      const google::protobuf::Message& welcome);
  /// To all subscribers, or only `to`. One that cannot travel is a gap.
  void publish(std::string_view key, const google::protobuf::Message& message,
               const Address* to);
  std::size_t publication_bytes_max() const;

  void after_message();
  std::size_t open_polls() const { return polls_.size(); }
  /// For the next owner. Empty: there is nothing to pass on.
  std::string save() const;

private:
  std::string
  why_it_cannot_travel(const google::protobuf::Message& message) const;
  void post_changes();
  void tick();
  void account(std::size_t subscribers, std::size_t bytes, bool has_sessions);

  partition_runtime& self_;
  topics::topic_table table_;
  waiting_requests polls_;
  std::size_t posted_changes_ = 0;
  std::size_t postponed_changes_ = 0; // until the next tick
  bool has_tick_ = false;
  // Its share of the node's meters.
  std::size_t counted_subscribers_ = 0;
  std::size_t counted_bytes_ = 0;
  std::uint64_t counted_publications_ = 0;
  bool is_counted_ = false;
};

} // namespace troupe
