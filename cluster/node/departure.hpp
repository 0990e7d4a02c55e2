#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

class node_core;

/// How far a node is that goes in order, for the process around it.
struct departing {
  enum class stage : std::uint8_t {
    serving,
    /// What its partitions save finds no room here. They are in memory alone:
    /// other nodes take them, instead of a restart.
    no_room,
    /// Nothing more is to be asked through this node: stop serving clients,
    /// then `node_core::clients_gone`.
    serves_nobody,
    /// The process may end.
    ended
  };
  stage now{};
  // When it has ended:
  bool in_order = false;    // nothing is left here that others wait for
  bool last = false;        // nobody was there to give anything to
  bool votes = false;       // it is still a member, and expected back
  std::uint32_t kept = 0;   // partitions that nobody took, and still run
  bool any_unsaved = false; // of those that it owns
  /// Partitions on its disk that none of the nodes which go on has a copy of.
  std::uint32_t last_copies = 0;
  std::string refused{};  // why the leader would not have it go
  std::string down{};     // who finds no leader before the last one is back:
                          // it alone has a vote
  bool alone = false;     // no other node goes on
  bool only_vote = false; // no other has one
  bool any_saved = false; // and waits for its return
  bool let_go = false;    // by a leader
  bool has_saved_alone = false; // what it still ran, without the map
};

/// How a node that is to stop goes in order: it says so, gives its partitions
/// away or has them saved for its return, lets another lead, and is let go.
///
/// View:       one node; owned by its `node_core`.
/// In:         ticks, answers of the leader.
/// Out:        commands, a transfer of leadership, `departing`.
/// Invariants: it ends, whatever the others do: [INV-NODE-5].
/// Errors:     in the last `departing`.
/// Threads:    none of its own.
class departure {
public:
  enum class goal : std::uint8_t { restart, leave };

  explicit departure(goal wanted) : goal_(wanted) {}

  /// What became of it, if anything did.
  std::optional<departing> tick(boot_time now, node_core& core);

  /// True: the answer is to a command of ours.
  bool answered(const proto::CommandReply& reply);

  /// This node did not run for so long: that uses up none of its patience.
  void stood_still(boot_time now, boot_time span);

  void clients_gone() { clients_gone_ = true; }

  /// It goes for long, and waits for its partitions to end.
  bool empties() const {
    return (goal_ == goal::leave || last_) && stage_ == stage::emptying;
  }

  /// It has asked to be let go: the map shows it up no more when it may.
  bool asks() const {
    return stage_ == stage::asking || stage_ == stage::ended;
  }

private:
  enum class stage : std::uint8_t {
    saying,       // until the map shows the intent
    emptying,     // until nothing is left here to give away, or to save
    staying,      // the last that may own something: until the others went
    serving,      // until clients are gone
    handing_over, // until another leads
    retiring,     // until the leader knows that it need not wait for the lease
    lingering,    // others need this node's vote a while longer
    asking,       // to be let go
    ended
  };

  std::optional<departing> advance(boot_time now, node_core& core);
  bool awaits_newcomer(boot_time now, const node_core& core);
  void begin(stage next, boot_time now, boot_time limit);
  std::optional<departing> say(boot_time now, node_core& core);
  std::optional<departing> not_let_go(boot_time now, const node_core& core);
  void begin_emptying(boot_time now, const node_core& core);
  std::optional<departing> give_away(boot_time now, node_core& core);
  std::optional<departing> save(boot_time now, node_core& core);
  std::optional<departing> stay(boot_time now, node_core& core);
  std::optional<departing> hand_over(boot_time now, node_core& core);
  std::optional<departing> retire(boot_time now, const node_core& core);
  std::optional<departing> linger(boot_time now, const node_core& core);
  std::optional<departing> ask(boot_time now, node_core& core);
  void send(boot_time now, node_core& core, proto::CommandRequest what);
  void say_intent(boot_time now, node_core& core);
  departing end(const node_core& core, bool in_order);
  departing end_as_last(boot_time now, node_core& core);
  bool save_as_last(boot_time now, const node_core& core);

  bool any_movable(const node_core& core);
  bool shows_intent(const node_core& core) const;
  bool cut_off(boot_time now, const node_core& core) const;

  goal goal_;
  stage stage_ = stage::saying;
  std::optional<boot_time> until_;      // the stage's end at the latest
  std::optional<boot_time> stay_until_; // the same of `staying`, in all
  boot_time busy_at_{0};                // waiting could still change something
  boot_time look_at_{0};                // all partitions, next
  boot_time woke_at_{0};                // from a pause, or a wait for restarts
  int times_undone_ = 0;                // what was given away came back
  std::uint64_t command_ = 0;           // under way; 0: none
  bool is_current_ = false;             // no stage has begun since
  std::optional<proto::CommandReply> reply_; // to the last one
  std::optional<boot_time> again_at_;        // the next one; none: see reply_
  bool clients_gone_ = false;
  bool complete_ = false; // all was given away, or saved
  bool last_ = false;     // nobody is there to give anything to
  partition_key movable_; // found last
  std::uint32_t kept_ = 0;
  std::string refused_;
  log_index refused_at_;
  std::optional<boot_time> began_at_;
  std::optional<departing> outcome_; // while the last states are saved
};

} // namespace troupe
