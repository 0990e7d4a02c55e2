#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include <troupe/runtime/call/reply.hpp>

namespace troupe {

/// A failure that no reply can report: of a `tell`, or of a callback.
struct client_failure {
  std::string region;
  std::string key;
  std::string type;
  call_error error;
};

struct client_options {
  /// HTTP addresses of nodes or of a load balancer, separated by commas:
  /// "host:port", or "https://host:port" for TLS.
  std::string addresses = "127.0.0.1:8101";
  /// Also connects to the owners, at the addresses that the nodes advertise.
  /// With a token and without TLS, only to those that are in `addresses`.
  bool direct = true;

  std::string token{};
  /// Replaces `token`. It is read for each connection, so it can be rotated.
  std::string token_file{};
  /// PEM files. Without `ca`, the system's CAs are trusted. Without `key`, the
  /// key is in the file `cert`.
  std::string ca{};
  std::string cert{};
  std::string key{};

  /// Backpressure: the number of unfinished calls, which may also hold 32 MiB.
  std::size_t calls_max = 16384;
  /// By default, a line is written to standard error.
  std::function<void(const client_failure&)> on_failure{};

  /// Reads TROUPE_ADDR, TROUPE_TOKEN, TROUPE_TOKEN_FILE, TROUPE_CA, TROUPE_CERT
  /// and TROUPE_KEY.
  static client_options from_environment();
};

} // namespace troupe
