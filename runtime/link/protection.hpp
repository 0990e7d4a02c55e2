#pragma once

#include <cstdint>
#include <memory>

#include <troupe/cluster/ids.hpp>
#include <troupe/runtime/link/net.hpp>
#include <troupe/runtime/tls/channel.hpp>
#include <troupe/runtime/tls/credentials.hpp>
#include <troupe/runtime/tls/options.hpp>

namespace troupe::link {

/// How connections begin: plain, encrypted, or as the other side likes.
struct protection {
  tls::mode mode = tls::mode::off;
  tls::credentials::pointer own; // none: off
  std::uint64_t era = 0;         // counts the changes

  bool dials_tls() const { return mode >= tls::mode::prefer; }
  bool takes_tls() const { return mode != tls::mode::off; }
  bool takes_plain() const { return mode != tls::mode::require; }
};

/// A connected socket, and what seals its bytes.
struct line {
  tcp_socket socket;
  std::shared_ptr<tls::channel> seal; // none: plain
  std::uint64_t era = 0;              // of the protection that it began under
  node_id via = {}; // the member that relays it; none: it is direct
};

/// In place of the remote address.
inline std::string name_of_detour(node_id via) {
  return "a peer behind node " + std::to_string(via.value);
}

} // namespace troupe::link
