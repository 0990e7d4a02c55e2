#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe {

/// Files of the node's identity, PEM, and whom it believes. Encrypted links
/// need all three.
struct tls_options {
  /// Its certificate, then those between that and the CA.
  std::string cert;
  std::string key;
  /// Whoever one of these CAs has signed is a node of the cluster.
  std::string ca;
  /// If there are any, a node's certificate has to name one of them besides:
  /// for a CA that signs for others too. `*.` stands for one label.
  std::vector<std::string> names;
  /// From plain to TLS in four steps, each on all nodes before the next: `off`,
  /// `allow` takes it, `prefer` dials it too, `require` takes nothing else.
  /// Empty: `require` with a certificate, `off` without.
  std::string mode;

  friend bool operator==(const tls_options&, const tls_options&) = default;
};

namespace tls {

enum class mode : std::uint8_t { off, allow, prefer, require };

/// Of these options; none: there is no such mode.
std::optional<mode> mode_of(const tls_options& x);

} // namespace tls
} // namespace troupe
