#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <troupe/runtime/link/asio_transport.hpp>
#include <troupe/runtime/tls/issue.hpp>

namespace troupe::link::test {

using namespace std::chrono_literals;
using std::chrono::days;

inline constexpr auto patience = 120s; // far more than any of it takes

/// Short times, so that faults are noticed and mended quickly. The long tier
/// runs these tests again with readers, by setting TROUPE_TEST_THREADS.
inline settings quick() {
  settings x;
  x.threads = std::getenv("TROUPE_TEST_THREADS") ? 8 : 1;
  x.backoff_min = 1ms;
  x.backoff_max = 10ms;
  x.refused_backoff = 20ms;
  x.ack_delay = 1ms;
  return x;
}

inline identity who(std::uint64_t id, std::uint64_t start = 1) {
  identity x;
  x.cluster.fill(1);
  x.node = node_id{id};
  x.incarnation = incarnation{start};
  x.boot = 1000 * id + start;
  x.name = "n" + std::to_string(id);
  return x;
}

/// Certificates of one CA, for this machine's loopback interface.
inline tls::credentials::pointer credentials_of(const std::string& name) {
  static const auto ca = tls::make_ca(tls::valid_for(days{2}, {"test CA"}));
  auto own = tls::make_certificate(
      ca, tls::valid_for(days{1}, {name, {"localhost", "127.0.0.1", "::1"}}));
  return tls::credentials::make({own.cert}, *own.key, {ca.cert});
}

/// The long tier runs these tests again, with TROUPE_TEST_TLS set, over
/// encrypted links. Strangers may speak plainly then too.
inline protection usual_protection() {
  if (!std::getenv("TROUPE_TEST_TLS"))
    return {};
  static const auto own = credentials_of("any");
  return {tls::mode::prefer, own};
}

/// A transport and what it told its owner.
class test_node final : public transport_handler {
public:
  struct frame {
    node_id from;
    lane way;
    std::uint8_t kind;
    std::string payload;
  };

  explicit test_node(const identity& x, const settings& what = quick(),
                     const std::string& listen = "127.0.0.1:0")
      : self(x), transport(what, listen, *this) {
    transport.protect(usual_protection());
    if (auto no = transport.start())
      throw std::runtime_error{no->text};
    address = transport.local_address();
    self.address = address;
    if (self.node)
      transport.set_identity(self);
  }

  ~test_node() override { transport.stop(0ms); }

  peer_address at(const std::string& where = "") const {
    return {self.node, self.incarnation, where.empty() ? address : where};
  }

  send_result send(const test_node& to, std::string_view payload,
                   frame_class how = frame_class::data, std::uint8_t kind = 1,
                   frame_order order = {}) {
    std::string_view parts[] = {payload};
    return transport.send(to.self.node, {how, kind, order, parts});
  }

  /// Waits until `f` holds; false when it never does. `f` runs under the lock.
  template <class F>
  bool wait(F f) {
    std::unique_lock guard{mutex};
    auto end = std::chrono::steady_clock::now() + patience;
    while (!f()) {
      if (std::chrono::steady_clock::now() > end)
        return false;
      // Metrics change without a call of the handler: look again now and then.
      changed.wait_for(guard, 5ms);
    }
    return true;
  }

  /// Until something happens, or a moment has passed.
  void pause() {
    std::unique_lock guard{mutex};
    changed.wait_for(guard, 1ms);
  }

  bool wait_connected(const test_node& to) {
    return wait([&] { return connected.count(to.self.node) > 0; });
  }

  /// Until a session has ended and the link knows that its owner was told. Till
  /// then it takes no data for the next start.
  bool wait_ended() {
    if (!wait([&] { return !ended.empty(); }))
      return false;
    at_once([] {});
    return true;
  }

  /// Runs `f` on the transport's thread, which does nothing else meanwhile.
  template <class F>
  auto at_once(F f) -> decltype(f()) {
    auto task =
        std::make_shared<std::packaged_task<decltype(f())()>>(std::move(f));
    auto result = task->get_future();
    transport.post([task] { (*task)(); });
    return result.get();
  }

  /// The reasons of what could not be believed, for people.
  std::string complaints() {
    std::lock_guard guard{mutex};
    std::string out;
    for (auto why : malformed)
      out += std::string{to_string(why)} + " ";
    return out;
  }

  std::uint64_t malformed_sum() const {
    std::uint64_t sum = 0;
    for (auto x : transport.metrics().malformed)
      sum += x;
    return sum;
  }

  // transport_handler
  void on_frame(node_id peer, lane way, std::uint8_t kind,
                std::string_view payload) override {
    if (on_each) {
      on_each(peer, way, kind, payload);
      return;
    }
    std::lock_guard guard{mutex};
    frames.push_back({peer, way, kind, std::string{payload}});
    changed.notify_all();
  }

  deferred_work* on_pause() override { return on_burst ? on_burst() : nullptr; }

  void on_path(node_id peer, node_id via) override {
    std::lock_guard guard{mutex};
    paths[peer] = via;
  }

  void on_connected(const identity& peer) override {
    std::lock_guard guard{mutex};
    connected[peer.node] = peer;
    ++connections[peer.node];
    changed.notify_all();
  }

  void on_disconnected(node_id peer, close_reason why) override {
    if (on_closed)
      on_closed(peer, why);
    std::lock_guard guard{mutex};
    connected.erase(peer);
    closed.push_back(why);
    changed.notify_all();
  }

  void on_session_ended(const session_end& x) override {
    std::lock_guard guard{mutex};
    ended.push_back(x);
    changed.notify_all();
  }

  std::optional<refusal> on_hello(const hello& from) override {
    std::lock_guard guard{mutex};
    return judge ? judge(from) : std::nullopt;
  }

  void on_refused(const refused_link& what) override {
    std::lock_guard guard{mutex};
    refused.push_back(what);
    changed.notify_all();
  }

  void on_restored(const identity& peer) override {
    std::lock_guard guard{mutex};
    restored.push_back(peer.node);
    changed.notify_all();
  }

  void on_malformed(std::string_view, malformed_reason why) override {
    std::lock_guard guard{mutex};
    malformed.push_back(why);
    changed.notify_all();
  }

  void on_introduction(std::string request, std::string remote,
                       introduction_reply reply) override {
    if (introduce)
      return introduce(std::move(request), std::move(remote), std::move(reply));
    reply("hello, " + request);
  }

  identity self;
  std::string address;

  std::mutex mutex;
  std::condition_variable changed;
  std::vector<frame> frames;
  std::map<node_id, identity> connected;
  std::map<node_id, node_id> paths;
  std::map<node_id, std::uint64_t> connections;
  std::vector<close_reason> closed;
  std::vector<session_end> ended;
  std::vector<refused_link> refused;
  std::vector<node_id> restored;
  std::vector<malformed_reason> malformed;
  std::function<std::optional<refusal>(const hello&)> judge;

  // Set before there are peers.
  std::function<void(node_id, lane, std::uint8_t, std::string_view)> on_each;
  std::function<deferred_work*()> on_burst;
  std::function<void(node_id, close_reason)> on_closed;
  std::function<void(std::string, std::string, introduction_reply)> introduce;

  asio_transport transport; // last: it calls all of the above
};

/// Both dial each other.
inline void acquaint(test_node& a, test_node& b) {
  a.transport.set_peers({b.at()});
  b.transport.set_peers({a.at()});
}

} // namespace troupe::link::test
