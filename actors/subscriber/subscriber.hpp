#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include <boost/container/small_vector.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>

#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/topic/backlog.hpp>
#include <troupe/cluster/topic/outsider.hpp>
#include <troupe/cluster/topic/subscription.hpp>

namespace troupe::topics {

class subscriber;

// No actor has a number with this bit alone at its top.
inline constexpr std::uint64_t outsider_bit = std::uint64_t{1} << 62;

/// What a node's subscribers share. A mailbox may keep it after the node's end.
struct subscriber_context : boost::intrusive_ref_counter<subscriber_context> {
  /// Of all batches, and of the pointers to them in backlogs.
  std::atomic<std::size_t> bytes{0};
  /// The subscriber has skipped items, and is ready for more. Threads: any.
  std::function<void(boost::intrusive_ptr<subscriber>)> renew;
};
using context_ptr = boost::intrusive_ptr<subscriber_context>;

/// Consecutive items of one key, which all its subscribers share.
struct batch : boost::intrusive_ref_counter<batch> {
  struct item {
    caf::message decoded; // for actors; empty: this program lacks its type
    std::size_t bytes;
  };

  explicit batch(context_ptr of) : context(std::move(of)) {}
  ~batch() { context->bytes -= total_bytes; }

  std::size_t size() const { return items.size(); }
  std::size_t bytes() const { return total_bytes; }
  std::size_t bytes_of(std::size_t index) const { return items[index].bytes; }

  const context_ptr context;
  std::uint64_t number = 0; // rises with each batch of the node
  bool is_last = false;     // it replaces the backlog
  std::size_t total_bytes = 0;
  boost::container::small_vector<item, 1> items;
  std::vector<proto::TopicItem> encoded; // the same, for outsiders
};
using batch_ptr = boost::intrusive_ptr<const batch>;

/// Hands a subscription's items to its consumer, one portion at a time.
///
/// Threads: `resume` on any; the rest on the hub's.
class subscriber : public subscription {
public:
  subscriber(context_ptr context, std::uint64_t number,
             std::string_view request_type, std::string request_bytes)
      : subscription(number, request_type, std::move(request_bytes)),
        context_(std::move(context)) {}
  ~subscriber() override { skip(); }

  bool is_actor() const { return actor >> 62 != outsider_bit >> 62; }
  /// The hub has forgotten it, so it must no longer keep its consumer alive.
  virtual void release() {}

  void push(const batch_ptr& next, caf::execution_unit* unit);
  /// The consumer is done with its portion.
  void resume();

  /// Discards the backlog, if there is one. A gap then follows.
  void shed();
  /// Discards all further items too.
  void skip();
  void reopen();
  /// The number of the first batch that waits; 0: none does.
  std::uint64_t oldest_batch();

protected:
  using portion = backlog<batch_ptr>::portion;

  /// Waits until no other thread hands a portion over.
  void await_hand_over() const;

private:
  virtual portion_limits limits() const = 0;
  /// With `confirms`, `resume` must follow. Without, this is the hub's thread.
  virtual void hand_over(const portion& next, bool confirms,
                         caf::execution_unit* unit) = 0;
  template <class F>
  auto with_backlog(F change);

  const context_ptr context_;
  backlog<batch_ptr> backlog_; // guarded
  small_mutex mutex_;
  std::atomic<std::uint16_t> resuming_{0}; // calls of `resume` under way
};

/// Fills an actor's mailbox. Every 64th element confirms that the actor is done
/// with it, and the next portion then follows on the actor's own thread.
class actor_subscriber final : public subscriber {
public:
  actor_subscriber(context_ptr context, std::uint64_t number,
                   std::string_view request_type, std::string request_bytes,
                   const caf::strong_actor_ptr& consumer)
      : subscriber(std::move(context), number, request_type,
                   std::move(request_bytes)),
        consumer_(consumer.get()),
        keeps_alive_(consumer) {}

  // No item may follow the welcome of the actor's next subscription.
  void release() override {
    await_hand_over();
    keeps_alive_.reset();
  }

private:
  portion_limits limits() const override { return {64, 64u << 10, false}; }
  void hand_over(const portion& next, bool confirms,
                 caf::execution_unit* unit) override;

  const caf::weak_actor_ptr consumer_;
  caf::strong_actor_ptr keeps_alive_;
};

/// For a client or a browser.
class outside_subscriber final : public subscriber {
public:
  outside_subscriber(context_ptr context, std::uint64_t number,
                     std::string_view request_type, std::string request_bytes,
                     item_callback callback)
      : subscriber(std::move(context), number, request_type,
                   std::move(request_bytes)),
        callback_(std::move(callback)) {}

private:
  portion_limits limits() const override { return {1024, 64u << 10}; }
  void hand_over(const portion& next, bool confirms,
                 caf::execution_unit* unit) override;

  const item_callback callback_;
};

} // namespace troupe::topics
