#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/topic/limits.hpp>
#include <troupe/cluster/topic/subscriber_table.hpp>

namespace troupe::topics {

/// A protobuf message without its C++ type.
struct encoded_message {
  std::string_view type;
  std::string_view bytes;
};

/// One partition's end of subscriptions: a session with each node that has
/// subscribers, and the items that this node has not acknowledged.
///
/// In:         requests in any order, possibly repeated; publications; ticks.
/// Out:        answers. The owner takes them between handlers, and sends them
///             like replies: after the commit, and under the lease.
/// Invariants: [INV-TOPIC-1..5] in README.md.
/// Threads:    none of its own; used inside one actor.
class topic_table {
public:
  struct answer {
    std::uint64_t ticket;
    std::string bytes; // a TopicAnswer
  };
  /// Whether the cluster has lost this start of a node.
  using node_check = std::function<bool(node_start)>;

  topic_table(std::string cluster, node_check is_gone, table_limits limits = {})
      : is_gone_(std::move(is_gone)),
        limits_(limits),
        subscribers_(std::move(cluster)) {}

  /// Whether this hub is a partition's that does not run at the moment.
  node_check is_absent = [](node_start) { return false; };

  subscriber_table& subscribers() { return subscribers_; }
  std::size_t queued_bytes() const { return queued_bytes_; }
  /// Counts those that had a subscriber.
  std::uint64_t publications() const { return publications_; }
  /// It needs no ticks, and has nothing to save.
  bool is_idle() const {
    return sessions_.empty() && subscribers_.change_count() == 0
           && incoming_.empty();
  }

  void set_epoch(epoch current);
  /// Requests with another modulus must be repeated; with 0, all must.
  void set_modulus(std::uint32_t modulus);

  // -- hubs -------------------------------------------------------------------

  /// Takes a TopicRequest. `ticket` is not 0, and returns in one answer.
  void handle(std::uint64_t ticket, std::string_view request);
  bool has_answers() const { return may_answer_; }
  /// With `ends_polls`, no poll keeps waiting.
  std::vector<answer> take_answers(bool ends_polls);
  /// `elapsed` counts only time in which the partition could take requests.
  void tick(time elapsed);

  /// The answer that refuses a subscription, if its handler must not run.
  std::optional<std::string> check_join(const proto::TopicJoin& join,
                                        std::string_view key) const;
  /// Follows the handler in the same step. Returns the answer.
  std::string add(const proto::TopicJoin& join, std::string_view key,
                  encoded_message request, encoded_message welcome);
  static std::string retry_answer();

  // -- the publisher ----------------------------------------------------------

  void publish(std::string_view key, encoded_message message);
  /// Has no effect unless that actor subscribes to the key.
  void publish_to(std::string_view key, const Address& to,
                  encoded_message message);
  /// Gives the key's subscribers a gap: it has changed without a publication.
  void interrupt(std::string_view key);
  /// Ends the slowest sessions until at most this much is queued.
  void shrink_to(std::size_t bytes);
  /// Ends the sessions that have left an answer unacknowledged for a second.
  void end_stalled();

  // -- moves and splits -------------------------------------------------------

  /// A SavedTopics with those keys. Empty: there is nothing to pass on.
  std::string save(const key_filter& includes) const;
  /// The table must be idle. It ignores what it cannot use, so hubs get a gap.
  void load(std::string_view saved);
  void erase(const key_filter& includes);
  /// The child of a split collects its parent's `save`, and loads it if it has
  /// all pieces.
  void receive_piece(std::size_t offset, std::string_view piece);
  void load_pieces(std::size_t total_bytes);

private:
  struct item {
    std::uint64_t number;
    std::string bytes; // a TopicAnswer, so an answer is a concatenation
  };
  using item_ptr = std::shared_ptr<const item>;

  struct session {
    incarnation started;
    std::uint64_t serial = 0;
    std::uint64_t acknowledged = 0;
    /// Of the answer that the hub has acknowledged, and of all later ones.
    std::vector<std::uint64_t> epochs{};
    fifo<item_ptr> items{};
    std::uint64_t poll = 0; // the ticket of the one that waits
    time waited{};          // since that poll, or else since the last answer
    time absent{};          // since the last poll, and not part of `waited`
  };
  using session_map = std::map<node_id, session>;

  void respond(std::uint64_t ticket, proto::TopicAnswer::Status status);
  void respond(std::uint64_t ticket, std::string bytes);
  const session* find(const proto::TopicSession& id) const;
  bool is_current(const session& one) const;
  void open(std::uint64_t ticket, const proto::TopicSession& id);
  void poll(std::uint64_t ticket, session& in, const proto::TopicPosition& at);
  void answer_poll(session& in, std::size_t bytes_max);
  void leave(const proto::TopicRequest& request);
  session_map::iterator end(session_map::iterator one);

  item_ptr make_item(proto::TopicItem::Kind kind, std::string_view key,
                     encoded_message message, const subscriber_id& to);
  void broadcast(proto::TopicItem::Kind kind, std::string_view key,
                 encoded_message message);
  void enqueue(node_id node, const item_ptr& next);
  void release(item_ptr done);
  static bool has_key(const item& one, const key_filter& includes);

  const node_check is_gone_;
  const table_limits limits_;
  subscriber_table subscribers_;
  session_map sessions_;
  std::vector<answer> answers_;
  bool may_answer_ = false;
  std::uint64_t epoch_ = 0;
  std::uint32_t modulus_ = 0;
  std::uint64_t last_number_ = 0;
  std::uint64_t publications_ = 0;
  std::size_t queued_bytes_ = 0; // counts a shared item once
  std::string incoming_;
};

} // namespace troupe::topics
