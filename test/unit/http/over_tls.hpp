#pragma once

#include <csignal>
#include <cstdlib>
#include <memory>
#include <optional>

#include <troupe/runtime/http/server/http_settings.hpp>
#include <troupe/runtime/tls/credentials.hpp>
#include <troupe/runtime/tls/issue.hpp>

namespace troupe::http {

/// A CA, and what a server and its clients have of it.
struct server_keys {
  tls::issued ca = tls::make_ca(tls::valid_for(std::chrono::days{2}, {"a CA"}));
  tls::issued own = tls::make_certificate(
      ca,
      tls::valid_for(std::chrono::days{1}, {"n1", {"127.0.0.1", "localhost"}}));

  /// How clients of that server have to speak. `known`: CAs of people.
  protection protect(const tls::certificates& known = {},
                     bool takes_plain = false) const {
    auto all = tls::credentials::make({own.cert}, *own.key, {ca.cert});
    return {all->for_visitors(known), takes_plain};
  }

  /// For a client that believes `ca`.
  tls::context_ptr client() const {
    tls::context_ptr out{SSL_CTX_new(TLS_client_method())};
    SSL_CTX_set_cert_store(out.get(), tls::store_of({ca.cert}).release());
    SSL_CTX_set_verify(out.get(), SSL_VERIFY_PEER, nullptr);
    return out;
  }
};

/// With TROUPE_TEST_TLS in the environment all tests of HTTP speak TLS, with
/// these keys. None: they speak plainly.
inline const server_keys* common_keys() {
  static const auto keys = [] {
    std::optional<server_keys> out;
    if (std::getenv("TROUPE_TEST_TLS")) {
      std::signal(SIGPIPE, SIG_IGN); // OpenSSL writes to sockets by write(2)
      out.emplace();
    }
    return out;
  }();
  return keys ? &*keys : nullptr;
}

/// For a server of such a test.
inline http_settings as_tested(http_settings settings) {
  if (auto* keys = common_keys(); keys && !settings.safety) {
    auto safety = std::make_shared<encryption>();
    safety->set(keys->protect());
    settings.safety = std::move(safety);
  }
  return settings;
}

} // namespace troupe::http
