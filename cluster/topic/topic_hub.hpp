#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/topic/hub_session.hpp>

namespace troupe::topics {

/// An item of the kind END.
proto::TopicItem end_item(const failure& why);

/// The subscriptions of one node, or of one partition actor. All those to one
/// partition share a session, so each publication crosses the link once.
///
/// In:         subscriptions, the results of requests, ticks.
/// Out:        requests, and `hub_environment::deliver`.
/// Invariants: [INV-TOPIC-1..2], [INV-TOPIC-5..6] in README.md.
/// Threads:    none of its own.
class topic_hub {
public:
  explicit topic_hub(hub_environment& environment)
      : environment_(environment) {}

  struct removal {
    std::string_view region{};
    subscription_ptr one{}; // null: there was none
  };

  /// The actor must not subscribe to this key yet. `region` must outlive the
  /// hub.
  void add(std::string_view region, const std::string& key,
           const subscription_ptr& one);
  /// The subscriber gets no item for these two.
  removal remove(std::string_view region, std::string_view key,
                 std::uint64_t actor);
  std::vector<removal> remove_actor(std::uint64_t actor, bool has_exited);
  /// For a subscriber that has skipped items: a gap, and then a new welcome.
  void renew(subscription& one);
  /// Another welcome, in order with the publications and without a gap.
  void repeat(subscription& one);
  /// Ends the subscriptions of a region, each with an item of the kind END.
  void end(std::string_view region, const failure& why);

  std::size_t size() const { return all_.size(); }
  subscription_index& subscriptions() { return all_; }
  /// It needs no ticks.
  bool is_idle() const { return sessions_.empty(); }
  /// Those that have sessions.
  std::vector<std::string_view> regions() const;
  std::size_t stalled_sessions(time now, std::string_view region) const;

  bool has_requests() const { return !changed_.empty(); }
  std::vector<hub_request> take_requests();
  /// `bytes` are the answer, or the text of the error.
  void finished(time now, const partition_name& from, std::uint64_t id,
                errc code, std::string_view bytes);
  /// Repeats failed requests, and follows splits.
  void tick(time now);
  /// A tick is needed by then at the latest.
  time next_retry() const { return next_retry_; }

  /// For the next owner of a partition. This hub must send nothing afterwards.
  proto::SavedHub save(const hub_session::member_saver& add) const;
  /// The hub must be new. `name_of` returns a region's name with a longer
  /// lifetime, or nothing if the region is to be left out.
  void load(proto::SavedHub& from,
            const std::function<std::string_view(std::string_view)>& name_of,
            const hub_session::member_loader& make);

private:
  hub_session& session_of(const partition_name& name);
  std::vector<hub_session*> sessions_of(std::string_view region);
  key_layout follow(std::string_view region);
  void remove(subscription& one, bool has_exited);
  void end(subscription& one, const failure& why);

  hub_environment& environment_;
  std::uint64_t last_id_ = 0;
  std::map<std::string_view, key_layout> layouts_; // that the sessions follow
  std::map<partition_name, hub_session> sessions_;
  std::set<partition_name> changed_; // they may have requests
  subscription_index all_; // after the sessions, so that it ends first
  time next_retry_ = time::max();
};

} // namespace troupe::topics
