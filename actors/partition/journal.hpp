#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <boost/container/small_vector.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <google/protobuf/message.h>

#include <troupe/actors/partition/event_takers.hpp>
#include <troupe/actors/partition/held_output.hpp>
#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/handoff/partition_state.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe {
class partition;
struct stream_place;
namespace proto {
class KeptEvents;
} // namespace proto
} // namespace troupe

namespace troupe::keep {

class commands;
class scribe;

/// The program has no `on_event` for something that is kept.
struct unknown_event : std::runtime_error {
  using runtime_error::runtime_error;
};

/// A standby gets rows that do not go on from those that it has.
struct rows_missing : std::runtime_error {
  using runtime_error::runtime_error;
};

/// The events that a partition's actor records, and what waits for them.
///
/// Invariants: [INV-KEEP-1] in cluster/README.md.
/// Threads:    one records, the partition's; `hold`, `kept` and `owns` are
///             called by any.
class journal {
public:
  /// `to` null: the region is not durable, and events are only applied.
  journal(partition& owner, scribe* to);
  ~journal();

  bool durable() const { return to_ != nullptr; }

  // -- the partition's thread -------------------------------------------------

  event_takers& takers() { return takers_; }
  /// Messages of the type take effect once: see `partition::once`.
  void name_commands(
      const google::protobuf::Descriptor* type,
      std::function<std::optional<std::string>(const caf::type_erased_tuple&)>
          name);
  /// The actor has ended.
  void forget_hooks();
  bool has_commands() const { return commands_ != nullptr; }
  /// A message begins. If it has taken effect already, what it was answered.
  std::optional<caf::message> known_answer(const caf::mailbox_element& what);
  /// It is a command that would take effect once, but has recorded nothing.
  bool is_empty_command() const;
  /// The message that is handled will run again if it comes again.
  void forget_command();
  /// Applies the event, and records it with the others of the same message.
  void record(const std::string& key, const google::protobuf::Message& event);
  /// The message is done: its events are written, all or none, with its place
  /// if a stream brought it.
  void commit(const stream_place* place = nullptr);
  /// It failed: they are not, and what was said since the first one is not
  /// said. If that has the answer to this request, it is open again. False:
  /// there were none, now or before.
  bool undo(const caf::actor_control_block* source, caf::message_id mid);
  bool is_undone() const { return undone_; }
  /// The message that is handled sends something out of the cluster: its events
  /// are not written before the last of these ends. So it takes effect as often
  /// as that gets there.
  std::shared_ptr<void> await_outlet();

  /// Begins with what an earlier owner kept: `load` gets what that one saved.
  /// Throws if something in it finds no taker.
  void begin(const partition_state& from,
             const std::function<void(std::string_view)>& load);
  /// The same with what this node keeps, while another one owns the partition.
  void begin_ahead(const std::function<void(std::string_view)>& load);
  /// Applies rows that the owner has recorded since. Throws if they do not go
  /// on from what is there.
  void follow(std::string rows);
  bool is_ahead() const { return ahead_; }
  bool is_loaded() const { return loaded_; }
  /// Now the partition is this node's. False: it lacks something.
  bool take_over();
  /// The start is over: the partition hears when all of it is on the disk.
  void begins();
  /// With another epoch.
  void goes_on() { write({}); }
  /// The events that a new state would replace outweigh it, and no state waits.
  bool wants_state() const;
  /// It wants one, however few they are.
  void owe_state();
  /// This node's disk cannot give the partition again. May wait for the disk.
  bool is_lost() const;
  /// Replaces the events by what `on_save` returns now.
  void save(const std::function<std::string()>& hook);
  /// The actor is about to stop: what it alone knows is recorded.
  void ends();
  /// All is on the disk and said. Otherwise the partition hears when it is.
  bool settled();
  /// When the actor has ended, any thread: something waits for rows that may
  /// still be kept.
  bool has_more_to_say();

  // -- any thread -------------------------------------------------------------

  /// Whether something that is said now has to wait.
  bool holds() const {
    return waits_.load(std::memory_order_acquire)
           || said_.load(std::memory_order_acquire)
                  > free_.load(std::memory_order_acquire);
  }
  /// What is said now waits for a row that is not written yet. Its own thread.
  bool holds_until_commit() const { return said_ > number_; }
  bool waits_for_outlet() const { return late_count_ > 0; }
  /// It will be used soon.
  void warm() const { prefetch(this, sizeof *this - sizeof(held)); }
  /// So much waits that no message should begin.
  bool is_crowded() const;
  /// An answer leaves that does not wait.
  void heard(const caf::mailbox_element& answer);
  /// Says it, at once or as soon as all is kept that it rests on.
  void say(held_output&& what);
  /// The same, but it does not rest on the message that is handled.
  void say_before(std::function<void()> what);
  /// All rows up to this one are on the disk. Actors that get an answer are
  /// handed to `ctx`.
  void kept(std::uint64_t number, caf::execution_unit* ctx);
  /// The partition was killed: what waits is refused, or never done.
  void give_up();
  /// Something that left the cluster got there: rows may wait for that.
  void outlet_done();
  /// The map says that the partition runs here: nobody else goes on without
  /// what is on this disk.
  void owns();
  /// There is a new one, or the actor was killed: what is kept may have waited.
  void look_at_lease();

private:
  static constexpr std::size_t held_max = 65536;

  using taker = event_takers::taker;
  struct held {
    held(std::uint64_t row, held_output&& x)
        : number(row), what(std::move(x)) {}
    std::uint64_t number; // of the row that it waits for
    held_output what;
  };

  struct latch; // open while something is on its way out of the cluster
  struct late_row {
    std::string body;
    troupe::epoch by, before;
    std::uint64_t number;
    std::weak_ptr<latch> waits;
  };

  void load(const partition_state& from,
            const std::function<void(std::string_view)>& load);
  commands& known_commands();
  void check_room(const std::string& key,
                  const google::protobuf::Message& event) const;
  void append(const std::string& key, const google::protobuf::Message& event);
  void only_apply(const taker& to, const std::string& key,
                  const google::protobuf::Message& event);
  void apply_one(const taker& to, const std::string& key,
                 const google::protobuf::Message& event);
  void write_first();
  void apply_from(std::size_t byte);
  void apply_kept(proto::KeptEvents& message);
  void look_at_fields(const google::protobuf::Message& event);
  void write(std::string_view events);
  void weigh(std::size_t bytes);
  void release(std::unique_lock<small_mutex> guard,
               caf::execution_unit* ctx = nullptr);
  void forget_left();

  partition& owner_;
  scribe* to_;
  event_takers takers_;
  std::unique_ptr<commands> commands_; // null: there are none
  std::string events_;           // KeptEvents of the message that is handled
  std::shared_ptr<latch> latch_; // of that message too; null: it sends nothing
  std::uint64_t number_ = 0;     // of the last row
  troupe::epoch last_;           // and its epoch
  std::uint64_t rows_bytes_ = 0; // since the last state
  std::uint64_t state_bytes_ = 0;
  std::uint64_t state_at_ = 0; // the row that the last one waited for
  std::uint64_t unkept_ = 0;   // a row that was not, when the last was written
  std::uint64_t weight_ = 0;   // of those behind it
  bool passed_places_ = false; // of messages that recorded nothing
  bool owes_state_ = false;
  bool misread_ = false; // an event since the last state, of a later program
  bool ahead_ = false;
  bool loaded_ = false; // all that is kept is applied, and it is the owner
  bool saves_ = false;  // on_save runs
  bool torn_ = false;   // on_event has thrown
  bool undone_ = false; // the state has events that are not kept
  std::vector<std::string> early_; // rows that came before the state

  std::atomic<std::uint64_t> said_{0}; // row that it waits for, if said now
  std::atomic<std::uint64_t> free_{0}; // what waits for no more may leave
  std::atomic<std::uint64_t> pauses_for_{0}; // this row
  std::atomic<bool> waits_{false};           // something does
  std::atomic<std::size_t> held_count_{0};
  std::atomic<std::size_t> held_bytes_{0}; // about: each leaves with the mean
  std::atomic<std::size_t> late_count_{0};
  small_mutex mutex_;        // guards what follows
  fifo<held> before_;        // of `say_before`
  std::list<late_row> late_; // given to the disk in order
  bool writes_ = false;      // one thread at a time
  bool releases_ = false;    // one thread at a time
  bool awaits_lease_ = false;
  bool owns_ = false;
  std::uint64_t on_disk_ = 0;
  std::uint64_t first_ = 0; // row with which it began
  bool tell_settled_ = false;
  std::size_t left_ = 0; // so many of the first in `held_` have
  boost::container::small_vector<held, 3> held_;
};

} // namespace troupe::keep
