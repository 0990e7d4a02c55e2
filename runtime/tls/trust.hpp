#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/tls/certificate.hpp>

namespace troupe::tls {

/// What a certificate has to say, beside being signed by a known CA and valid
/// now.
struct expectation {
  /// Whom we dial; empty: nobody.
  std::string host;
  /// If there are any, one of them too; `*.` stands for one label.
  std::vector<std::string> names;
  /// A node's is for servers and for clients. A person's cannot be taken for
  /// it.
  bool both_uses = false;
  /// The name that led to `host`, if it stands for several nodes: a certificate
  /// for it is as good, and so is one for a name right below it, as pods have.
  std::string found_by = {};
  /// The verified chain must not contain any of these.
  certificates client_cas = {};
};

/// Has the other side's certificate judged by that in the handshake; `mode` as
/// for SSL_set_verify(3).
void expect(SSL& session, int mode, expectation what);

/// For connections to HTTP servers. Without `cas`, it trusts the system's CAs.
context_ptr client_context(store_ptr cas = nullptr);

/// For one connection to an HTTP server, whose certificate must name the host.
session_ptr session_to_server(SSL_CTX& context, const std::string& host);

/// Why it was not believed, without a subject: "has expired on ...". Empty: it
/// was, or there was none.
std::string distrust_of(const SSL& session);

/// Whether a CA that `now` knows has signed the certificate which the other
/// side showed in the handshake. Dates are not looked at.
bool is_signed_for(const SSL_CTX& now, const SSL& session,
                   const certificates& client_cas = {});

/// One of `names` matches a URI of the certificate. Such an identity replaces
/// the check of the host. A final `/*` matches any rest of the path.
bool is_named_by_uri(const std::vector<std::string>& names,
                     const certificate& x);

/// Whether `expectation::names` lets it pass.
bool is_named(const std::vector<std::string>& names, const certificate& x);

/// What the other side's last word means, an alert of TLS; without a subject.
std::string meaning_of_alert(int number);

} // namespace troupe::tls
