#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <troupe/cluster/link/metrics.hpp>
#include <troupe/cluster/link/types.hpp>

namespace troupe::link {

/// Why there is no link: a refusal that ended a handshake, or `unreachable`.
/// `by_peer`: the other side said it. `dialled`: it was we who wanted it.
struct refused_link {
  node_id peer; // none: it did not get as far as to say
  std::string address;
  refusal what;
  bool by_peer = false;
  bool dialled = false;
};

/// What frames cause, if it may take long.
class deferred_work {
public:
  virtual ~deferred_work() = default;

  /// By the thread that read them, which goes on reading afterwards. What is
  /// sent to the same peers meanwhile may wait for its end, or for `hand_over`.
  virtual void run() = 0;

  /// `run` takes its time, and another thread reads now: let others do what has
  /// not been begun yet. Called while it runs, or just after its end.
  virtual void hand_over() = 0;

  /// The time that `run` is likely to need for work that is quick in itself.
  /// `hand_over` comes later by one to two times as much.
  virtual std::chrono::nanoseconds expected_time() const { return {}; }

  /// After `run`: true asks for another, once the frames so far have left.
  virtual bool continues() { return false; }
};

/// What a transport tells its owner.
///
/// Threads: all functions are called one at a time, on the transport's own
///          thread. They may call the transport, but must not block. With
///          several `settings::threads`, `on_frame` and `on_pause` also run on
///          those, at the same time as all other calls but those two for the
///          same peer.
class transport_handler {
public:
  virtual ~transport_handler() = default;

  /// A whole frame. `payload` is valid during the call only. Frames of the
  /// data lane come once, those of one `frame_order` as they were sent.
  virtual void on_frame(node_id peer, lane way, std::uint8_t kind,
                        std::string_view payload) = 0;

  /// All frames of one read were given: what they cause may begin. Not if the
  /// connection closed within the read. What is returned runs next; while it
  /// does, nothing else may be returned.
  virtual deferred_work* on_pause() { return nullptr; }

  /// Just before `on_connected`: the connection leads through this member.
  /// None: it is direct.
  virtual void on_path(node_id /*peer*/, node_id /*via*/) {}
  virtual void on_connected(const identity& peer) = 0;
  virtual void on_disconnected(node_id peer, close_reason why) = 0;

  /// The session is over and its frames are void. Comes after
  /// `on_disconnected`, and no frame of that session comes after it.
  virtual void on_session_ended(const session_end& end) = 0;

  /// May this node be linked to us? Protocol, cluster and addressee are checked
  /// already. Asked by both ends. A value refuses; its code becomes `owner`.
  virtual std::optional<refusal> on_hello(const hello& from) = 0;

  /// Is this start of a peer known to run now? Then another process that said
  /// it was a later one, and is not linked any more, was none.
  virtual bool runs(const identity&) { return false; }

  /// Has this node come so far that its own map shows it up? Its hellos say so.
  virtual bool is_up() { return false; }

  /// A handshake was refused, here or by the peer, or a peer cannot be reached.
  /// For the log and the status, so the same is not said twice in a minute;
  /// dialling goes on, more slowly.
  virtual void on_refused(const refused_link& what) = 0;

  /// There is a link to this peer again, of which `on_refused` has told that it
  /// could not be had.
  virtual void on_restored(const identity&) {}
  /// A member of some cluster has dialled before `set_identity`.
  virtual void on_early_hello(const identity&) {}

  /// Bytes that no correct peer sends. They cost it its connection. Of one host
  /// the same is not said twice in a minute.
  virtual void on_malformed(std::string_view remote, malformed_reason why) = 0;

  /// A stranger's request. `reply` is to be called once, from any thread, now
  /// or later; until then the stranger takes the place of another one. Further
  /// calls do nothing.
  using introduction_reply = std::function<void(std::string)>;
  virtual void on_introduction(std::string request, std::string remote,
                               introduction_reply reply) = 0;
};

/// The port through which a node talks to other nodes: one session for each
/// peer, over all connections that break.
///
/// In:      peers to keep linked to, frames to send.
/// Out:     calls of the transport_handler.
/// Errors:  refusals as values; never an exception.
/// Threads: all functions are thread-safe. None blocks.
class transport {
public:
  using introduction_result = std::variant<std::string, refusal>;
  using introduction_callback = std::function<void(introduction_result)>;

  virtual ~transport() = default;

  /// Says who this node is. Before that only introductions work. Once.
  virtual void set_identity(const identity& self) = 0;

  /// Replaces the set of nodes that are dialled; their sessions begin now, and
  /// take frames before the first connection. A node that is no longer in the
  /// set keeps its session until `drop_peer`. A greater incarnation ends the
  /// session with the older one; a smaller one is ignored.
  virtual void set_peers(const std::vector<peer_address>& peers) = 0;

  /// What is sent to `peer` from now on goes to no start of it before this one:
  /// a session with an earlier one ends, as by `set_peers`. None: says nothing.
  /// Returns to which start it goes: this one, or a later one that is there
  /// already.
  virtual incarnation expect(node_id peer, incarnation started) = 0;

  /// Ends the session with `peer`, its frames are void, and it is dialled no
  /// more. If it dials again, `on_hello` decides.
  virtual void drop_peer(node_id peer) = 0;

  /// Takes a copy of one frame. One larger than a piece holds up only what has
  /// its order, and other large ones.
  virtual send_result send(node_id to, const outgoing_frame& x) = 0;

  /// Whether the peer's machine acknowledges what is sent to it: its process
  /// has not ended, though it may say nothing.
  virtual bool is_acknowledged(node_id) { return false; }

  /// Asks a node that need not be a peer, over a connection of its own.
  /// `done` is called once, on the transport's thread.
  /// Request and answer are protobuf messages: see `with_sum`.
  virtual void introduce(const std::string& address, std::string request,
                         std::chrono::milliseconds timeout,
                         introduction_callback done) = 0;

  virtual link::metrics metrics() const = 0;
};

} // namespace troupe::link
