#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <test/model/digest.hpp>
#include <troupe/cluster/keep/taker.hpp>

#include "shelf.hpp"

namespace troupe::model {

/// What one node sends to another: a shipment, or what became of it.
struct frame {
  std::uint64_t number = 0;
  std::optional<std::string> rows = {}; // none: it is kept, but for these
  std::vector<keep::misfit> misfits = {};
};

digest digest_of(const frame& x);
std::string to_text(const frame& x);

/// What an owner did that clients may notice.
struct note {
  enum class kind : std::uint8_t {
    began,     // with these events
    answered,  // and so these are seen
    undone,    // a state on the disk was contradicted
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

/// A node as a value. Real: `copies`, `taker`, and the `book` of its disk. What
/// is around them is as in actors/member/scribe, partition/journal and
/// coordinator/coordinator_actor.
class member {
public:
  /// `wanted`: as in `keep::disk_counts`. `gives_way`: as in `scenario`.
  member(node_id self, incarnation started, shelf disk, std::size_t wanted,
         bool gives_way)
      : self_(self),
        started_(started),
        disk_(std::move(disk)),
        wanted_(wanted),
        gives_way_(gives_way) {}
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
  std::optional<keep::finding> look() const;
  /// The epoch of its actor, once that has begun.
  epoch runs() const {
    return actor_ && actor_->free > 0 ? actor_->at : epoch{};
  }
  bool has_begun(epoch at) const {
    return actor_ && actor_->at == at && actor_->on_disk >= actor_->first;
  }
  /// Its epoch; none: there is none.
  epoch actor() const { return actor_ ? actor_->at : epoch{}; }
  bool is_writing() const { return busy_; }
  /// Every event that the actor has is in it, and answered for.
  bool is_settled() const { return !actor_ || actor_->free == actor_->last(); }
  node_id self() const { return self_; }
  const shelf& disk() const { return disk_; }
  incarnation started() const { return started_; }
  bool is_open() const { return open_; }
  std::string events() const { return actor_ ? actor_->upto(~0ull) : ""; }

  digest digest_of() const;

private:
  struct journal {
    epoch at;
    epoch before;              // of the row in front of its first
    std::string loaded;        // events
    std::uint64_t first;       // row
    std::string rows;          // letters; the first has none
    std::uint64_t on_disk = 0; // everywhere
    std::uint64_t free = 0;    // what waits for no more has left
    bool owns = false;
    std::uint64_t saves = 0; // its state up to this row, once that is kept

    std::uint64_t last() const { return first + rows.size() - 1; }
    std::string upto(std::uint64_t number) const;
  };
  struct answer {
    node_id to;
    frame what;
  };
  struct start {
    troupe::epoch epoch;
  };
  struct read { // as early as can be, and handed in a batch later
    keep::gap gap;
    std::string rows;
  };
  using task = std::variant<answer, read, start>;
  struct batch {
    std::string rows;
    std::vector<keep::row_name> parts;
    std::vector<task> then;

    bool empty() const { return rows.empty() && then.empty(); }
  };

  void keep_events(outputs& out, const assignment& now);
  void host(outputs& out, const assignment& now);
  void go_on(outputs& out);
  void take(outputs& out, node_id from, const frame& what);
  bool record(const keep::row& what);
  void write_row(outputs& out, char letter);
  void kept(outputs& out, std::uint64_t number);
  void release(outputs& out);
  void write_state();
  void perform(outputs& out, const answer& x);
  void perform(outputs& out, const read& x);
  void perform(outputs& out, const start& x);

  node_id self_;
  incarnation started_;
  shelf disk_;
  std::size_t wanted_;
  bool gives_way_;
  bool open_ = false;
  std::vector<std::pair<node_id, frame>> early_;
  batch next_;
  batch under_way_;
  bool busy_ = false;
  std::vector<std::string> states_; // to be written
  keep::copies copies_;
  keep::taker taker_{{}};
  std::optional<journal> actor_;
  epoch starts_; // an actor, once all before is on the disk
};

} // namespace troupe::model
