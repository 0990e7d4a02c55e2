#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/link/settings.hpp>
#include <troupe/cluster/link/transport.hpp>
#include <troupe/runtime/link/protection.hpp>

namespace troupe::link {

/// Tells apart the callers of `transport_handler::on_frame`: from 0 to
/// `settings::threads`.
std::size_t loop_number();

/// The transport over TCP sockets: one session and at most one connection for
/// each peer, one thread for all of them (of two that take turns: event_loop).
/// Further threads may share the reading.
///
/// In:      see transport.
/// Out:     calls of the handler, on the transport's thread, from `start` until
///          `stop` returns.
/// Errors:  `start` answers with a sentence; peers and networks never throw.
/// Threads: `send` takes the lock of its link, and no other for long. `start`,
///          `stop` and the destructor are called one at a time.
class asio_transport : public transport {
public:
  /// `what` must pass `check`. `listen` is host:port, port 0 takes a free one.
  /// `handler` must outlive the transport.
  asio_transport(const settings& what, std::string listen,
                 transport_handler& handler);
  ~asio_transport() override;

  asio_transport(const asio_transport&) = delete;
  asio_transport& operator=(const asio_transport&) = delete;

  /// Listens and serves introductions. Once.
  std::optional<refusal> start();

  /// Where it listens, host:port with the true port. After `start`.
  std::string local_address() const;

  /// Refuses new frames, waits until peers acknowledged what was accepted, up
  /// to `flush_timeout`, tells them what was taken from them, and closes. Takes
  /// at most goodbye_timeout longer. From its beginning on nothing more is
  /// taken on the data lane. A second call, of either, does nothing.
  void stop(std::chrono::milliseconds flush_timeout);

  /// Closes at once and says nothing: to the peers the process has died.
  void abandon();

  /// Waits for work that frames have caused, which may go on after a stop. The
  /// destructor does so too.
  void join();

  /// How connections begin from now on. If those that there are would begin in
  /// another way, they are replaced, a few at a time; sessions go on. Before
  /// `start` or later.
  void protect(protection x);

  /// Where this node's HTTP is: told to who takes this port for it.
  void set_http_address(std::string x);

  /// Runs `work` on the transport's thread, behind what is at hand there: who
  /// lives on this thread needs no other to be woken. From `start` until `stop`
  /// returns; work that comes later is dropped.
  void post(std::function<void()> work);

  /// On that thread, in work that was posted: what was sent need not wait for
  /// its end.
  void flush();

  /// Runs `work` there again and again, `interval` after its last end.
  void every(std::chrono::nanoseconds interval, std::function<void()> work);

  /// An eventfd(2): `work` runs there whenever it was counted up. It lives as
  /// long as the transport. -1: there is no descriptor left.
  int add_event(std::function<void()> work);

  void set_identity(const identity& self) override;
  void set_peers(const std::vector<peer_address>& peers) override;
  incarnation expect(node_id peer, incarnation started) override;
  void drop_peer(node_id peer) override;
  send_result send(node_id to, const outgoing_frame& x) override;
  bool is_acknowledged(node_id peer) override;
  void introduce(const std::string& address, std::string request,
                 std::chrono::milliseconds timeout,
                 introduction_callback done) override;

  /// The same at one of the addresses that `look_up` found for `name`.
  void introduce_found(const std::string& address, const std::string& name,
                       std::string request, std::chrono::milliseconds timeout,
                       introduction_callback done);

  /// The addresses of a name, all with its port: a number has itself. `done` is
  /// called on the transport's thread, unless that ends before.
  struct addresses {
    std::vector<std::string> all;
    std::string why; // there is none
  };
  void look_up(const std::string& name, std::function<void(addresses)> done);
  link::metrics metrics() const override;

private:
  class impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::link
