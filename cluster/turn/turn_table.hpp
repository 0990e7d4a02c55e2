#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/turn/queue_load.hpp>

namespace troupe {

/// What the table needs to know of a message.
struct turn_request {
  /// The message itself, which only the caller understands.
  struct content {
    virtual ~content() = default;
  };

  std::string key{};
  ask_chain chain{};
  time_limit limit{};
  node_id router{}; // that has sent it; none: it counts for no limit
  std::uint64_t bytes = 0;
  bool can_wait = false;    // its handler
  bool interleaves = false; // it neither waits for the key's turn nor holds it
  /// A restart of this node would lose it, and nobody would be told.
  bool is_local_one_way = false;
  /// No router has sent it, so the next owner would not get it.
  bool is_direct = false;
  std::unique_ptr<content> message{};
};

/// Decides when the messages of one partition start, given the handlers that
/// wait. A waiting handler holds its key's turn. The key's other messages queue
/// in order, unless that handler awaits them. Keys whose messages are ready
/// take turns.
///
/// In:         messages, the waits of handlers, the phases of a stop, the time.
/// Out:        the next message to start, and those that must be refused.
/// Invariants: [INV-TURN-1..2], [INV-TURN-5], [INV-TURN-7] in README.md.
/// Threads:    none of its own.
class turn_table {
public:
  /// No handler waits and no message is queued.
  bool empty() const { return keys_.empty(); }

  // -- messages ---------------------------------------------------------------

  /// False if any message of the key may start, unless a stop has begun.
  bool knows(std::string_view key) const { return keys_.contains(key); }
  /// Otherwise the message must be added.
  bool may_start(const turn_request& request) const;
  /// A handler that holds its key's turn awaits it.
  bool is_callback(const turn_request& request) const;
  void add(turn_request request);
  bool has_queued() const { return !queued_.empty(); }
  /// `take_next` may have a result.
  bool has_ready() const { return !ready_.empty(); }
  std::optional<turn_request> take_next();
  /// In the order of their arrival.
  std::vector<turn_request> take_all();
  std::vector<turn_request>
  take_if(const std::function<bool(const turn_request&)>& matches);

  struct refusal {
    turn_request request;
    errc code;
  };
  /// A request that could not be answered in time any more, if there is one.
  std::optional<refusal> take_late(boot_time now);
  boot_time next_late() const {
    return late_.empty() ? boot_time::max() : late_.begin()->first;
  }

  // -- handlers ---------------------------------------------------------------

  /// The handler of this message, which has been allowed to start, now waits.
  void begin_wait(turn_id turn, const turn_request& request, boot_time now);
  void end_wait(turn_id turn);
  bool is_waiting(turn_id turn) const { return waiting_.contains(turn); }
  bool has_waiting() const { return !waiting_.empty(); }
  /// A callback of this handler holds the turn, so the handler must not resume.
  bool has_lent_turn(turn_id turn) const;
  bool has_queued_callbacks(turn_id turn) const;

  // -- a stop -----------------------------------------------------------------

  /// From now on, handlers that can wait start only for the chains that have
  /// begun up to this map version. Others are held, as are the messages behind
  /// them. A restart also lets the queued local one-way messages run.
  void prepare_stop(log_index begun_up_to, boot_time now, bool is_restart);
  /// No further chain counts as begun.
  void seal() { stop_->begun_up_to.reset(); }
  void cancel_stop();
  bool is_stopping() const { return stop_.has_value(); }
  bool has_begun(const ask_chain& chain) const {
    return stop_ && stop_->begun_up_to
           && chain.begun_at() <= *stop_->begun_up_to;
  }
  /// The stop waits for nothing in this table.
  bool is_quiet() const { return waiting_.empty() && admitted_ == 0; }
  /// A handler from before the stop still waits.
  bool has_older_handler() const;
  /// Lets held requests run that have used half of their time.
  void admit_impatient(boot_time now);

  // -- who waits for whom -----------------------------------------------------

  using chain_visitor = std::function<void(const ask_chain&)>;
  /// Those that have held a turn since then, and have messages behind them.
  std::vector<turn_id> blocking_since(boot_time then) const;
  std::string_view key_of(turn_id turn) const;
  /// Visits the messages that cannot start before this handler has ended.
  void each_behind(turn_id holder, const chain_visitor& visit) const;
  /// Takes those of them that `waiter` awaits.
  std::vector<turn_request> take_behind(turn_id holder, turn_id waiter);
  /// The same two for the messages that the stop holds.
  void each_held(const chain_visitor& visit) const;
  void admit_held(turn_id waiter);

  // -- load -------------------------------------------------------------------

  /// Of queued messages and waiting handlers.
  const std::map<node_id, queue_load>& load_by_router() const { return loads_; }
  struct key_report {
    std::string_view key;
    queue_load load;
    std::size_t queued = 0;
    /// Of the handler that has waited longest; none: no handler waits.
    std::optional<boot_time> waits_since;
  };
  void each_key(const std::function<void(const key_report&)>& visit) const;

private:
  using sequence = std::uint64_t; // of a message's arrival
  using lane = std::set<sequence>;

  struct holder {
    turn_id turn;
    lane callbacks{}; // it is the innermost holder that awaits them
  };
  struct key_state {
    std::vector<holder> holders; // each is awaited by those before it
    lane queue;
    lane interleaving;
    std::multiset<boot_time> waits; // when each of its handlers began to wait
    queue_load load;
    std::uint64_t starts = 0;
    bool is_ready = false; // it is in `ready_`
  };
  using key_map = std::map<std::string, key_state, std::less<>>;
  using key_entry = key_map::iterator;

  struct queued_message {
    turn_request request;
    key_entry key;
    std::uint64_t starts_before; // of its key
    bool is_admitted = false;    // by a stop
  };
  struct waiting_handler {
    key_entry key;
    boot_time since;
    node_id router;
    std::uint64_t bytes;
  };
  struct stop_state {
    std::optional<log_index> begun_up_to;
    boot_time since;
  };

  template <class State>
  static auto& lane_for(State& key, const turn_request& request);
  bool is_held(const queued_message& one) const;
  bool must_precede_stop(const turn_request& request) const;
  std::optional<sequence> next_of(const key_state& key) const;
  bool follows_other_keys(sequence number) const;
  void admit(sequence number);
  turn_request take(sequence number);
  std::vector<sequence> behind(turn_id turn) const;
  void charge(key_entry key, node_id router, std::uint64_t bytes);
  void release(key_entry key, node_id router, std::uint64_t bytes);
  void update(key_entry key);

  key_map keys_;
  std::map<sequence, queued_message> queued_;
  std::map<turn_id, waiting_handler> waiting_;
  std::size_t lent_ = 0; // the holders that are not the last of their key
  std::deque<key_entry> ready_;
  std::set<std::pair<boot_time, sequence>> late_; // when each is refused
  std::map<node_id, queue_load> loads_;
  std::optional<stop_state> stop_;
  std::size_t admitted_ = 0;
  sequence last_ = 0;
};

} // namespace troupe
