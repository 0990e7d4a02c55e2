#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <test/model/digest.hpp>
#include <troupe/cluster/replication/commit_gate.hpp>
#include <troupe/cluster/replication/replicator.hpp>

#include "shelf.hpp"

namespace troupe::model {

/// What one node sends to another: a shipment, or what became of it.
struct frame {
  std::uint64_t number = 0;
  std::optional<std::string> rows = {}; // none: it is kept, but for these
  std::vector<replication::rejected_append> misfits = {};
};

digest digest_of(const frame& x);
std::string to_text(const frame& x);

/// What an owner did that clients may notice.
struct note {
  enum class kind : std::uint8_t {
    began,     // with these events
    answered,  // and so these are seen
    undone,    // a snapshot or an entity store was contradicted
    senseless, // a shipment that cannot be read
  };
  kind what{};
  troupe::epoch epoch = {};
  std::string events = {};
};

struct outputs {
  std::vector<std::pair<node_id, frame>> frames;
  std::vector<note> notes;
};

/// A node as a value: the real `replicator` and `commit_gate`, with a disk and
/// an actor whose events are letters.
class member {
public:
  /// `wanted`: as in `replica_counts`. `gives_way`: as in `scenario`.
  member(node_id self, incarnation started, shelf disk, std::size_t wanted,
         bool gives_way)
      : self_(self),
        started_(started),
        disk_(std::move(disk)),
        wanted_(wanted),
        gives_way_(gives_way),
        core_({self, started}, disk_) {}
  /// The next process of the node, on a copy of its disk that `lacks` so many
  /// of the last rows.
  member restarted(std::uint64_t lacks) const;

  // -- what it is given -------------------------------------------------------

  /// An entry changed the partition.
  void learn(outputs& out, const assignment& now);
  /// The map shows it up for the first time since it was started.
  void open(outputs& out, const assignment& now);
  void receive(outputs& out, node_id from, const frame& what);
  /// That node has said, at some time, that its copy is spare.
  void offered(outputs& out, node_id by);
  void connected(outputs& out, node_id peer);
  void session_ended(node_id peer);
  void disk_done(outputs& out);
  /// A client causes an event.
  void record(outputs& out, char letter);
  /// The actor's state is to replace its events.
  void save(outputs& out);
  /// The node writes what is in its oldest file once more.
  void clean();
  /// The partition has rested for a second.
  void rest(outputs& out);

  // -- what it says -----------------------------------------------------------

  /// What it knows of the keepers, if it waits for nobody any longer.
  std::optional<replication::finding> look() const;
  /// The epoch of its actor, once that has begun.
  epoch runs() const {
    return actor_ && actor_->free() > 0 ? actor_->at : epoch{};
  }
  bool has_begun(epoch at) const {
    return actor_ && actor_->at == at && actor_->gate.has_started();
  }
  /// Its epoch; none: there is none.
  epoch actor() const { return actor_ ? actor_->at : epoch{}; }
  bool is_writing() const { return core_.is_writing(); }
  /// Every event that the actor has is in it, and answered for.
  bool is_settled() const {
    return !actor_ || actor_->free() == actor_->last();
  }
  node_id self() const { return self_; }
  const shelf& disk() const { return disk_; }
  incarnation started() const { return started_; }
  bool is_open() const { return core_.is_open(); }
  std::string events() const { return actor_ ? actor_->upto(~0ull) : ""; }

  digest digest_of() const;

private:
  struct letter_actor {
    epoch at;
    replication::entry_id base; // the last entry that it has loaded
    std::string loaded;
    std::string entries{}; // '-' for the empty first entry
    replication::commit_gate gate{};
    std::uint64_t answered = 0;
    std::uint64_t saves = 0; // a snapshot up to this entry, once it is released

    std::uint64_t last() const { return base.index + entries.size(); }
    std::uint64_t free() const {
      return gate.has_started() ? gate.released() : 0;
    }
    std::string upto(std::uint64_t number) const;
  };
  struct read { // reads as early as possible, and returns after a write
    replication::gap gap;
    std::string rows;
  };
  using task = std::variant<read, epoch>; // an epoch starts an actor

  /// Members are copied, so the core is bound to this copy's disk first.
  replication::replicator& core() {
    core_.use_log(disk_);
    return core_;
  }
  void perform(outputs& out);
  void after_sync(task next);
  void start(outputs& out, epoch at);
  void release(outputs& out);

  node_id self_;
  incarnation started_;
  shelf disk_;
  std::size_t wanted_;
  bool gives_way_;
  replication::replicator core_;
  std::string writing_;
  std::vector<task> barriers_;
  std::optional<letter_actor> actor_;
  epoch starts_; // an actor, once all before is on the disk
};

} // namespace troupe::model
