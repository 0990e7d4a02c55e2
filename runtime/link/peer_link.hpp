#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/link/backoff.hpp>
#include <troupe/cluster/link/inbox.hpp>
#include <troupe/cluster/link/outbox.hpp>
#include <troupe/cluster/link/path_finder.hpp>
#include <troupe/cluster/link/session.hpp>
#include <troupe/runtime/link/connection.hpp>
#include <troupe/runtime/link/context.hpp>
#include <troupe/runtime/link/dial.hpp>

namespace troupe::link {

class introduction;
class relay;

/// The link to one node: its session, its one connection, and the dialling.
///
/// Owned by:  link_table, for the life of the transport; a link that was
///            dropped is an empty one.
/// Threads:   the first group from any thread, under the link's own lock; what
///            they change is carried out by `settle` on the transport's thread,
///            where everything else runs. While nothing is being written,
///            `send` writes itself.
class peer_link final : private connection::owner {
public:
  peer_link(context& in, relay& detours, node_id peer);
  ~peer_link();

  node_id peer() const { return peer_; }

  send_result send(const outgoing_frame& x);
  void want(const peer_address& where);
  incarnation expect(incarnation started);
  void unwant();
  void drop();
  void add_to(metrics& sum) const;
  bool is_acknowledged() const;

  /// Writes what was sent, as far as it can.
  void pump();
  /// The same at the end of what the transport's thread does at a time.
  void flush();
  /// The same if a sender was to do it, and has not come to that.
  void write_if_late();

  /// Brings connection and dialling in line with what the others asked for.
  void settle();

  /// A hello of this peer that `check_hello` and the handler let pass. The link
  /// takes the connection, or refuses it.
  void on_hello(const std::shared_ptr<connection>& from, const hello& x);

  void tick(steady_clock::time_point now);
  void forgive(steady_clock::time_point now);

  /// It is connected to a member whose release can relay.
  bool carries_probes() const;
  bool carries_tunnels() const {
    return carries_probes() && !connection_->via();
  }
  void end_probation() { paths_.end_probation(); }
  bool is_running() const { return stage_ == stage::running; }
  void ping();
  void on_probe_answer(node_id via, std::uint64_t id);

  /// Stopping: flush, say goodbye, close; `done` is called once, at the end.
  /// Not in order: just close.
  void begin_stop(std::function<void()> done, bool in_order);
  void end_flush(); // the time for flushing is over
  void end_stop();  // and that for goodbyes

private:
  enum class stage : std::uint8_t { running, flushing, leaving, gone };

  struct pending_end {
    session_end what;
    std::uint64_t serial = 0;
    bool keep_connection = false;
  };

  /// For a sender that comes back to write, which may outlive the link.
  struct way_back {
    std::mutex mutex;
    peer_link* to = nullptr; // guarded by it
  };

  chunk_ptr copy_of(const outgoing_frame& x) const;

  // Under the lock.
  bool see_to_writing(std::size_t bytes);
  bool write_at_once(std::size_t bytes, std::chrono::microseconds pause);
  bool write_batch();
  bool leave_to_sender(std::size_t bytes);
  void watch_sender();
  bool write_waiting();
  bool is_behind() const;
  void collect(batch& out);
  void end_session(end_reason why, bool keep_connection = false);
  void begin_session();
  void know(incarnation started);
  void forget_starts();
  void forget_other(const identity& x);

  bool write_directly();
  void sender_is_through();

  /// Tells of the sessions that ended, and takes up the one that is open.
  void follow_session();

  // connection::owner
  void on_piece(connection& from, const piece& x) override;
  bool shares_reading() override { return session_.live() && is_running(); }
  bool on_shared_piece(const piece& x) override;
  void on_burst(event_loop& loop) override;
  bool on_writable(connection& from, batch& out) override;
  void on_failed(connection& from,
                 std::optional<malformed_reason> why) override;

  std::optional<refusal> refuse_copy(const hello& x);

  void start_dial();
  void stop_dial();
  void forget_greeting();
  void retry(std::chrono::milliseconds pause);
  void retry_with_backoff();
  void greet(line reached);
  void choose_path(steady_clock::time_point now);
  void check_direct();
  void renew(node_id via);
  void stop_renewal();
  void on_answer(const piece& x);
  void on_welcome(const hello& x);
  void on_refusal(const struct sent_refusal& x);
  void report_refusal(const refusal& what, bool by_peer);
  std::string address() const;
  bool go_live(const hello& x);

  std::optional<malformed_reason> take_frame(const piece& x);
  bool take_ack(std::uint64_t number);
  void on_goodbye(std::uint64_t number);
  void plan_ack();
  void arm_ack();
  void fail(malformed_reason why);
  void disconnect(close_reason why);
  void check_flushed();
  void say_goodbye();
  void leave();
  void give_up();

  context& in_;
  relay& relay_;
  const node_id peer_;
  const std::shared_ptr<way_back> way_back_ = std::make_shared<way_back>();

  mutable small_mutex mutex_;
  outbox out_;
  bool wanted_ = false;                // dial it
  std::atomic<bool> is_member_{false}; // from `want` until `drop`
  /// `soon`: the transport's thread will, when it is through with what it does.
  /// `later`: a sender will, in the same way.
  enum class writing : std::uint8_t { no, later, soon, now };
  writing writing_ = writing::no;
  bool watched_ = false; // the transport's thread looks whether that one did
  std::size_t left_bytes_ = 0; // to it
  std::thread::id left_to_;
  socket_copy direct_;   // of the live connection, for senders that write
  socket_copy greeting_; // of one that has not answered yet
  batch direct_batch_;   // what such a write left over
  std::uint64_t direct_writes_ = 0;
  steady_clock::time_point written_at_; // anything at all
  enum class closing : std::uint8_t { no, flushing, said };
  closing closing_ = closing::no;
  std::string address_;
  incarnation known_; // with which the session is, none: not known yet
  incarnation gone_;  // the last one that said goodbye
  std::vector<pending_end> ends_;
  bool untold_ = false; // of them the handler does not know the goodbye yet

  // The transport's thread.
  session session_;
  inbox inbox_;                 // or the connection's reader, like the next one
  std::size_t burst_bytes_ = 0; // taken since the last `on_burst`
  std::shared_ptr<connection> connection_; // greeting or live
  std::shared_ptr<dial> dial_;
  std::string dialled_;           // last: `address_` may have changed since
  std::shared_ptr<dial> renewal_; // beside the live connection
  steady_clock::time_point renew_after_;
  path_finder paths_{in_.what};
  std::shared_ptr<introduction> direct_check_;
  std::uint64_t control_frames_seen_ = 0; // sent until the last tick
  steady_timer retry_timer_;
  steady_timer ack_timer_;
  backoff backoff_;
  bool retry_waits_ = false;
  bool in_reach_ = false; // it was met, and no dial has failed since
  std::atomic<bool> ack_waits_{false};
  bool ack_due_ = false;
  bool ping_due_ = false;
  std::uint64_t told_ = 0;                   // the last number we acknowledged
  std::atomic<std::size_t> untold_bytes_{0}; // taken since
  steady_clock::time_point began_; // the handshake, or the live connection
  struct {
    std::uint64_t boot = 0;
    steady_clock::time_point since;
  } successor_; // that came while the process before it was heard
  stage stage_ = stage::running;
  std::function<void()> gone_function_;

  // inbox_'s counters, for other threads.
  struct {
    context::counter data_frames{0}, data_bytes{0}, control_frames{0},
        control_bytes{0}, pieces_duplicate{0};
    context::counter received{0};
    std::atomic<bool> live{false};
    std::atomic<bool> plain{false};
  } seen_;
};

} // namespace troupe::link
