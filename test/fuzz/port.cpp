#include "fuzz.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/write.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <test/unit/link/transport_fixture.hpp>
#include <troupe/cluster/link/hello_codec.hpp>
#include <troupe/cluster/link/sums.hpp>
#include <troupe/cluster/link/wire.hpp>
#include <troupe/runtime/link/net.hpp>

namespace troupe::fuzz {

namespace {

using namespace link;

/// Two nodes that talk, and the port of one of them.
class pair {
public:
  pair() {
    std::signal(SIGPIPE, SIG_IGN); // SSL_write asks for it
    // Nothing protects from one that says it is b, started anew: ports belong
    // in a trusted network.
    a_.judge = [this](const hello& x) -> std::optional<refusal> {
      if (x.from.node != b_.self.node || x.from.boot == b_.self.boot)
        return std::nullopt;
      return refusal{refusal_code::owner, "an impostor"};
    };
    // One dials: of two dials that cross, one is closed.
    a_.transport.set_peers({b_.at()});
    b_.transport.set_peers({{a_.self.node, a_.self.incarnation, {}}});
    must(a_.wait_connected(b_) && b_.wait_connected(a_));
  }

  /// As a node of the cluster that has lost its mind.
  void say_sealed(std::string_view bytes) {
    static const auto own = link::test::credentials_of("stranger");
    asio::io_context io;
    auto where = *parse_address(a_.address);
    error_code ignored;
    // A busy machine may not get through a handshake in time.
    std::optional<tcp_socket> socket;
    tls::session_ptr x;
    for (int tries = 0; !x || !SSL_is_init_finished(x.get()); ++tries) {
      must(tries < 5);
      socket.emplace(io);
      socket->connect({asio::ip::make_address(where.host), where.port},
                      ignored);
      x = own->begin(where.host);
      SSL_set_fd(x.get(), socket->native_handle());
      SSL_connect(x.get());
    }
    SSL_write(x.get(), bytes.data(), static_cast<int>(bytes.size()));
    socket->shutdown(tcp_socket::shutdown_send, ignored);
    char rest[4096];
    while (SSL_read(x.get(), rest, sizeof rest) > 0) {
    }
    ERR_clear_error();
    if (++strangers_ % 64 == 0)
      check();
  }

  void say(std::string_view bytes) {
    asio::io_context io;
    tcp_socket socket{io};
    auto where = *parse_address(a_.address);
    error_code ignored; // it may be closed before all is said
    socket.connect({asio::ip::make_address(where.host), where.port}, ignored);
    asio::write(socket, asio::buffer(bytes.data(), bytes.size()), ignored);
    socket.shutdown(tcp_socket::shutdown_send, ignored);
    char rest[4096];
    while (!ignored)
      socket.read_some(asio::buffer(rest), ignored); // until it is closed
    if (++strangers_ % 64 == 0)
      check();
  }

private:
  // The two have noticed nothing.
  void check() {
    must(b_.send(a_, "still here") == send_result::accepted);
    // A stranger that knows the cluster's name is let in, and may speak too.
    must(a_.wait([&] {
      return std::any_of(a_.frames.begin(), a_.frames.end(), [&](auto& x) {
        return x.from == b_.self.node && x.payload == "still here";
      });
    }));
    std::scoped_lock guard{a_.mutex, b_.mutex};
    a_.frames.clear();
    must(b_.ended.empty());
    must(a_.connections[b_.self.node] == b_.connections[a_.self.node]);
    must(a_.connected.count(b_.self.node) == 1 && b_.closed.empty());
  }

  link::test::test_node a_{link::test::who(1)};
  link::test::test_node b_{link::test::who(2)};
  std::uint64_t strangers_ = 0;
};

// A fuzzer could not find the checksums.
std::string after_handshake(std::string_view pieces, std::uint64_t attempt) {
  hello x{.protocol = {},
          .from = link::test::who(9),
          .to = node_id{1},
          .resume = {.attempt = attempt, .session = attempt}};
  std::string bytes{preamble};
  append_frame(bytes, piece_type::hello, encode(x));
  return bytes + block_of(pieces.substr(0, block_bytes_max));
}

} // namespace

void port(std::string_view input) {
  // First, so that OpenSSL ends after the nodes when the process exits.
  OPENSSL_init_ssl(0, nullptr);
  static std::unique_ptr<pair> nodes;
  static unsigned inputs = 0;
  if (input.empty())
    return;
  if (inputs++ % 4096 == 0)
    nodes = std::make_unique<pair>(); // a link of each stranger's is kept
  std::string bytes;
  if ((input[0] & 1) != 0)
    bytes = preamble;
  bytes += input.substr(1);
  if ((input[0] & 6) == 4)
    bytes = after_handshake(input.substr(1), inputs);
  if ((input[0] & 2) != 0 && !bytes.empty() && std::getenv("TROUPE_TEST_TLS"))
    nodes->say_sealed(bytes);
  else
    nodes->say(bytes);
}

} // namespace troupe::fuzz
