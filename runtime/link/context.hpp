#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include <troupe/cluster/link/settings.hpp>
#include <troupe/cluster/link/transport.hpp>
#include <troupe/runtime/link/connection.hpp>
#include <troupe/runtime/link/event_loop.hpp>
#include <troupe/runtime/link/network.hpp>
#include <troupe/runtime/link/reader_pool.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe::link {

/// What all links of one transport share.
///
/// Threads: `self`, `next_serial` and the counters from any; the rest on the
///          transport's thread.
struct context : std::enable_shared_from_this<context> {
  context(const settings& x, transport_handler& to)
      : readers(x.threads), what(x), handler(to), engine(x.seed) {
    net.handshake_timeout = x.handshake_timeout;
  }

  reader_pool readers; // outlives the connections in the handlers of `io`
  asio::io_context io{1};
  event_loop loop{io};
  network net{io};
  const settings what;
  transport_handler& handler;
  std::mt19937_64 engine;
  int renewals = 0; // connections that are being replaced

  /// None before set_identity.
  std::atomic<const identity*> self{nullptr};

  /// Numbers sessions and dials; both grow for the life of the process.
  std::uint64_t next_serial() { return ++serial; }
  std::atomic<std::uint64_t> serial{0};

  /// Where this node's HTTP is, for who takes this port for it; empty: nowhere.
  std::string http_address;

  /// Counts bytes that no correct peer sends, and reports them unless the same
  /// has just been.
  void malformed(const connection& from, malformed_reason why,
                 const std::string& name = {});
  void count(malformed_reason why) {
    ++malformed_count[static_cast<std::size_t>(why)];
  }

  /// Reports a refusal, unless it has just been.
  void refused(const refused_link& what);

  /// There is a link. Reports it if a refusal to dial it was.
  void linked(const identity& peer, node_id via);

  complaints told;

  using counter = std::atomic<std::uint64_t>;
  std::array<counter, malformed_reasons> malformed_count{};
  counter connections_opened{0};
  counter connections_closed{0};
  counter strangers_closed{0};
  counter refused_here{0};
  counter refused_by_peer{0};
  counter introductions_served{0};
  counter relayed_bytes{0};
  counter relay_overflows{0};
};

/// Refusals that are part of the protocol's ordinary course: not reported, and
/// no reason to dial more slowly.
bool is_passing(refusal_code x);

/// Writes a refusal and ends the connection behind it.
void refuse(context& in, connection& to, const refusal& why);

} // namespace troupe::link
