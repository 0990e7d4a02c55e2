#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/feed/types.hpp>
#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/result.hpp>

namespace troupe::feed {

/// Two ways to read the same stream: what comes next, and what partitions that
/// fell behind have missed of it.
enum class lane : std::uint8_t { main, late };

/// What a reader wants done. Called from within its functions.
class reader_ports {
public:
  virtual ~reader_ports() = default;
  /// Find the stream, and when this message was stored; then `found`.
  virtual void look(lane by, std::uint64_t witness) = 0;
  /// Read from there on, as much as is asked for.
  virtual void read(lane by, const beginning& from) = 0;
  /// So much more may come; then `spent`, if it did or a while has passed.
  virtual void ask(lane by, std::size_t messages, std::size_t bytes) = 0;
  virtual void close(lane by) = 0;
  /// To its partition; then `answered`, with this attempt.
  virtual void send(const item& what, std::uint32_t attempt) = 0;
  /// These numbers were gone before they were read. Not `surely`: they may all
  /// have been of no interest.
  virtual void missed(std::uint64_t from, std::uint64_t upto, bool surely) = 0;
  /// The stream's numbers have begun anew.
  virtual void began_anew() = 0;
  /// A work queue may forget it.
  virtual void done(std::uint64_t number) = 0;
  /// It has failed too often: keep it somewhere else. Then `answered`, with
  /// this attempt: `done`, or it goes to its partition again.
  virtual void set_aside(const item& what, std::uint32_t attempt,
                         std::uint32_t tries, const std::string& why) = 0;
  /// It has failed so often, and is tried again all the same. 0: it has got no
  /// answer for long.
  virtual void fails(const item& what, std::uint32_t tries,
                     const std::string& why) = 0;
};

struct reader_settings {
  std::uint32_t partitions = 1;
  bool only_new = false;        // the very first reader begins at the end
  std::uint32_t tries = 5;      // then people are told, or
  bool sets_aside = false;      // the message is
  std::size_t messages = 16384; // in memory; half of it more for `lane::late`
  std::size_t bytes = 64u << 20;
  bool replays = false;          // partitions may say that they forgot
  bool single_partition = false; // other processes run all the others
  std::uint32_t base = 0;        // as in `key_layout`

  key_layout layout() const { return {base, partitions}; }
};

/// What a partition says to a message.
enum class outcome : std::uint8_t {
  done,
  failed,      // its handler does
  rejected,    // finally, so it is set aside at once
  forgot,      // it has lost what it did, and needs all of the stream again
  unreachable, // nobody may run it now: that is not the message's fault
};

/// Reads a stream and sends each message to its partition: of each partition
/// one at a time, the next when that is done, or some that name each other.
///
/// View:       one stream of one region.
/// In:         what the stream brings, answers, `tick` each 50 ms or so.
/// Out:        calls of `reader_ports`.
/// Invariants: [INV-FEED-1], [INV-FEED-4..7], [INV-FEED-9..10] in the README.
/// Errors:     none; what comes late is ignored.
/// Threads:    none of its own; used inside one actor, never shared.
class reader_core {
public:
  reader_core(reader_settings settings, record from, reader_ports& out);

  void start(boot_time now);
  /// Nothing more is read or sent.
  void stop();

  // -- from the stream --------------------------------------------------------

  void found(lane by, const found_stream& what, boot_time now);
  void came(lane by, std::vector<item>& items, boot_time now);
  void spent(lane by);
  /// The main lane has this many messages ahead of it, up to at least `last`.
  void set_backlog(std::uint64_t messages, std::uint64_t last);
  /// It cannot be read on like this: a gap, a silence, no such stream. It is
  /// looked for again, at once if something had come since the last time or
  /// there is no reason.
  void broke(lane by, std::string why, boot_time now);

  // -- from the partitions ----------------------------------------------------

  void answered(partition_id p, std::uint32_t attempt, outcome what,
                std::string why, boot_time now);

  /// So many messages of a partition may be on their way at once, from now on.
  void send_at_once(std::uint32_t messages) { at_once_ = messages; }

  /// Another actor of the partition runs. It is asked whether it has what the
  /// last one did, if nothing goes there anyway: the message has no number.
  void began(partition_id p, boot_time now);

  void tick(boot_time now);

  /// Partitions have lost what a record says that they did. They get nothing
  /// before a new one is kept: then `recorded`, with this number as it was when
  /// that record was made.
  std::uint64_t losses() const { return losses_; }
  bool needs_record() const { return losses_ > recorded_; }
  void recorded(std::uint64_t losses);

  // -- by people --------------------------------------------------------------

  /// Sends what fails once more, now. False: nothing of it does.
  bool retry(partition_id p, boot_time now);
  /// Goes on without the message, if that is the number of one that fails.
  bool skip(partition_id p, std::uint64_t number, boot_time now);
  /// Skips the messages of this range that fail, now or later.
  void skip_failing(std::uint64_t first, std::uint64_t last, boot_time now);
  /// While paused, nothing is sent. Messages in flight still finish.
  void set_paused(bool paused, boot_time now);
  /// Returns the record of a reader that continues with message `number` (0:
  /// after the last), or the reason for a refusal.
  basic_result<record, std::string> seek(std::uint64_t number, bool reprocess);

  // -- what it has ------------------------------------------------------------

  record now_at();
  bool is_paused() const { return controls_.paused; }
  /// Unprocessed messages, in the stream or in memory.
  std::uint64_t lag() const;
  std::uint64_t last() const { return std::max(last_, witness_); }
  /// Partitions must not recognize this series' messages by their timestamps.
  bool resets_offsets() const {
    return queues_up_ || controls_.reprocessed_series == series_;
  }
  std::uint64_t series() const { return series_; }
  bool reads_queue() const { return queues_up_; }
  /// The main lane has no number yet.
  bool reads_by_time() const {
    return at(lane::main).read == 0 && open_since_ > 0;
  }
  /// Empty: it reads. Else why it does not.
  const std::string& trouble() const { return at(lane::main).why; }
  bool reads() const { return at(lane::main).state == way::state::reads; }
  std::size_t in_memory() const {
    return at(lane::main).messages + at(lane::late).messages;
  }
  std::vector<failure> failures(boot_time now);
  /// Partitions that missed some of what was read.
  std::size_t behind() const { return behind_; }

private:
  struct way {
    enum class state : std::uint8_t { closed, looks, reads, pauses };
    state state = state::closed;
    bool asked = false;
    bool brought = false;   // something, since it was opened
    std::uint64_t read = 0; // the last number that came
    std::size_t messages = 0;
    std::size_t bytes = 0;
    boot_time again{0}; // pauses: until then
    boot_time pause{0};
    boot_time last{0}; // when something came
    std::string why;   // it does not read
  };
  struct queued {
    item what;
    lane by;
    std::uint32_t attempt = 0; // the last one
    boot_time arrived{0};
  };
  struct trouble_of { // the first message's
    std::uint32_t tries = 0;
    boot_time pause{0};
    boot_time again{0}; // 0: it is on its way
    std::string why;
    std::uint32_t set_aside = 0; // the attempt that does so; 0: none
  };
  struct failed_before { // its partition has forgotten all since
    std::uint64_t number;
    std::uint32_t tries;
    boot_time pause;
  };
  struct missing {
    std::uint64_t from = 0; // the first that was left out
    stamp stored = 0;       // not before that time
    bool catches_up = false;
    std::uint64_t loss = 0;    // that no record has yet; 0: none
    std::uint64_t backlog = 0; // its messages from `from` up to `counted`
    std::uint64_t counted = 0;
  };
  struct queue {
    fifo<queued> waiting;   // the first ones are on their way, or tried again
    std::uint64_t upto = 0; // nothing up to there is taken any more
    stamp done_before = 0;  // nor what was stored earlier, under other numbers
    boot_time since{0};     // when the first one was sent first
    boot_time sent{0};      // when last
    std::uint32_t attempt = 0;
    std::uint16_t under_way = 0;
    std::uint16_t alone = 0; // so many more go one at a time
    bool begins = false;     // it has done nothing yet, or has forgotten that
    rare<trouble_of> trouble;
    rare<missing> behind; // none: it has all that was read
  };

  way& at(lane x) { return ways_[static_cast<std::size_t>(x)]; }
  const way& at(lane x) const { return ways_[static_cast<std::size_t>(x)]; }
  void open(lane by);
  void close(lane by);
  bool is_known(const found_stream& what) const;
  stamp open_since(queue& of) const;
  void begin_anew(const found_stream& what);
  void read_main(const found_stream& what);
  void read_queue_again();
  static bool has_done(queue& x, std::uint64_t number);
  void read_late(const found_stream& what, boot_time now);
  bool takes(queue& to, const item& what, lane by);
  void pull(lane by);
  void send_first(queue& from, boot_time now);
  void send_more(queue& from);
  void look_at_all(boot_time now);
  void pop(partition_id p, std::size_t count, boot_time now);
  void leave_out(partition_id p);
  void go_on_without_first(partition_id p, boot_time now);
  std::optional<failed_before> take_failures(partition_id p,
                                             std::uint64_t number);
  void count_failure(partition_id p, trouble_of& t);
  void forget_trouble(partition_id p, queue& of);
  bool is_unanswered(queue& x, boot_time now) const;
  bool late_lane_starves_one() const;
  void make_room(queue& of, boot_time now);
  void fall_behind(queue& who, std::size_t keep);
  void replay(partition_id p);
  void drop(const queued& what);
  static bool is_ready(const queue& x) {
    return x.behind && x.behind->loss == 0
           && (x.behind->catches_up || x.waiting.empty());
  }
  void catch_up();
  void level();
  void give_up_late_lane(boot_time now);
  bool is_full(lane x) const;

  reader_settings settings_;
  reader_ports& out_;
  std::array<way, 2> ways_;
  std::vector<queue> queues_;                          // by partition
  std::set<std::pair<boot_time, partition_id>> again_; // who pauses
  // Where partitions go on that would not say "done" to what lies before.
  std::map<partition_id, record::late> left_out_;
  std::set<std::uint64_t> skipped_; // as in the record
  std::map<partition_id, failed_before> failed_;
  std::size_t behind_ = 0;
  std::uint32_t at_once_ = 1;
  std::uint64_t first_ = 1; // that the stream has
  std::uint64_t last_ = 0;
  std::uint64_t unread_ = 0; // messages ahead of the main lane
  controls controls_;
  std::uint64_t losses_ = 0;
  std::uint64_t recorded_ = 0; // of them
  bool queues_up_ = false;     // the stream, until we say what is done
  bool partly_ = false;        // not all of its numbers come
  stamp created_ = 0;
  std::uint64_t series_ = 0;
  std::uint64_t last_old_ = 0; // no later number was there before that began
  std::uint64_t witness_ = 0;  // as in the record
  stamp witness_stored_ = 0;   // the same
  stamp open_since_ = 0;       // what the main lane has yet to read is no older
  boot_time looked_{0};        // at all queues
};

} // namespace troupe::feed
