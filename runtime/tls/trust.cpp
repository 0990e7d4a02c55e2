#include <troupe/runtime/tls/trust.hpp>

#include <algorithm>
#include <utility>

#include <strings.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <troupe/cluster/text.hpp>

namespace troupe::tls {

namespace {

struct verdict {
  expectation what;
  std::string why;
};

void free_verdict(void*, void* x, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<verdict*>(x);
}

int verdict_index() {
  static const int index =
      SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, free_verdict);
  return index;
}

std::string describe(int error, const certificate& which) {
  switch (error) {
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return "has expired on " + to_string(which.ends());
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return "is not valid before " + to_string(which.begins())
           + ": compare the clocks";
  case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
  case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
  case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
  case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
  case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    return "is signed by an unknown CA, " + which.issuer();
  case X509_V_ERR_INVALID_PURPOSE:
    return "is for " + which.uses() + " only";
  default:
    return std::string{"is not valid: "} + X509_verify_cert_error_string(error);
  }
}

/// `pattern` is ours, not the certificate's: `*.` fits any name of one label
/// more, one with a star of its own too.
bool is_one_of(const std::string& pattern, const certificate& x) {
  if (!pattern.starts_with("*."))
    return x.fits(pattern);
  auto hosts = x.hosts();
  return std::ranges::any_of(hosts, [&](const std::string& host) {
    auto dot = std::min(host.find('.'), host.size());
    return ::strcasecmp(host.c_str() + dot, pattern.c_str() + 1) == 0;
  });
}

bool is_found_by(std::string name, const certificate& x) {
  if (name.ends_with('.')) // it is whole
    name.pop_back();
  return !name.empty() && (x.fits(name) || is_one_of("*." + name, x));
}

/// What the CA's signature does not say. The code goes into the alert.
std::pair<int, std::string> object_to(const certificate& leaf,
                                      const expectation& what) {
  if (what.both_uses
      && !(leaf.is_for(purpose::server) && leaf.is_for(purpose::client)))
    return {X509_V_ERR_INVALID_PURPOSE,
            "is for " + leaf.uses()
                + " only, but a node's certificate must be for servers and "
                  "clients"};
  if (!what.host.empty() && !leaf.fits(what.host)
      && !is_found_by(what.found_by, leaf)
      && !is_named_by_uri(what.names, leaf))
    return {X509_V_ERR_HOSTNAME_MISMATCH,
            "is for " + for_people(list_of(leaf.names()), 1000) + ", not for "
                + (what.found_by.empty()
                       ? what.host
                       : what.found_by + " or a name right below it")};
  if (!is_named(what.names, leaf))
    return {X509_V_ERR_HOSTNAME_MISMATCH,
            "is for " + for_people(list_of(leaf.names()), 1000)
                + ", and tls.names requires " + list_of(what.names)};
  return {X509_V_OK, {}};
}

// Compares keys, because a CA may be renewed or cross-signed.
bool passes_through(X509_STORE_CTX* verified, const certificates& cas) {
  auto* chain = X509_STORE_CTX_get0_chain(verified);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    for (auto& ca : cas)
      if (X509_PUBKEY_eq(X509_get_X509_PUBKEY(sk_X509_value(chain, i)),
                         X509_get_X509_PUBKEY(ca.get()))
          == 1)
        return true;
  ERR_clear_error(); // of keys with different types
  return false;
}

/// SSL_CTX_set_verify(3): called for each certificate of the chain, the CA
/// first; 0 ends the handshake with the alert for the error that is set.
int on_certificate(int good, X509_STORE_CTX* store) {
  auto* session = static_cast<SSL*>(
      X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& to = *static_cast<verdict*>(SSL_get_ex_data(session, verdict_index()));
  auto* x = X509_STORE_CTX_get_current_cert(store);
  if (!x)
    return good;
  X509_up_ref(x);
  certificate current{certificate_ptr{x}};
  auto depth = X509_STORE_CTX_get_error_depth(store);
  if (!good) {
    to.why = describe(X509_STORE_CTX_get_error(store), current);
    if (depth > 0)
      to.why = "comes from the CA " + current.name() + ", which " + to.why;
    return 0;
  }
  if (depth > 0)
    return 1;
  auto [error, why] = object_to(current, to.what);
  if (passes_through(store, to.what.client_cas)) {
    error = X509_V_ERR_CERT_REJECTED;
    why = "comes from a CA in http.client_ca, so it belongs to an HTTP client";
  }
  if (error == X509_V_OK)
    return 1;
  X509_STORE_CTX_set_error(store, error);
  to.why = why;
  return 0;
}

} // namespace

void expect(SSL& session, int mode, expectation what) {
  SSL_set_ex_data(&session, verdict_index(), new verdict{std::move(what), {}});
  SSL_set_verify(&session, mode, on_certificate);
}

context_ptr client_context(store_ptr cas) {
  context_ptr out{SSL_CTX_new(TLS_client_method())};
  if (!out)
    throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(out.get(), TLS1_2_VERSION);
  if (cas)
    SSL_CTX_set_cert_store(out.get(), cas.release());
  else
    SSL_CTX_set_default_verify_paths(out.get());
  return out;
}

session_ptr session_to_server(SSL_CTX& context, const std::string& host) {
  session_ptr out{SSL_new(&context)};
  if (!is_ip(host))
    SSL_set_tlsext_host_name(out.get(), host.c_str());
  expect(*out, SSL_VERIFY_PEER, {host, {}, false});
  return out;
}

std::string distrust_of(const SSL& session) {
  auto* x = static_cast<verdict*>(SSL_get_ex_data(&session, verdict_index()));
  return x ? x->why : std::string{};
}

bool is_signed_for(const SSL_CTX& now, const SSL& session,
                   const certificates& client_cas) {
  auto* shown = SSL_get0_peer_certificate(&session);
  verification_ptr run{X509_STORE_CTX_new()};
  if (shown == nullptr || !run
      || X509_STORE_CTX_init(run.get(), SSL_CTX_get_cert_store(&now), shown,
                             SSL_get_peer_cert_chain(&session))
             != 1)
    return false;
  X509_STORE_CTX_set_flags(run.get(), X509_V_FLAG_NO_CHECK_TIME);
  bool good = X509_verify_cert(run.get()) == 1
              && !passes_through(run.get(), client_cas);
  ERR_clear_error();
  return good;
}

bool is_named_by_uri(const std::vector<std::string>& names,
                     const certificate& x) {
  for (auto& uri : x.uris())
    for (std::string_view name : names)
      if (name.contains(":/")
          && (name.ends_with("/*")
                  ? uri.starts_with(name.substr(0, name.size() - 1))
                  : uri == name))
        return true;
  return false;
}

bool is_named(const std::vector<std::string>& names, const certificate& x) {
  return names.empty() || is_named_by_uri(names, x)
         || std::ranges::any_of(names,
                                [&](auto& name) { return is_one_of(name, x); });
}

std::string meaning_of_alert(int number) {
  switch (number) {
  case SSL_AD_CERTIFICATE_EXPIRED:
    return "says that our certificate has expired";
  case SSL_AD_UNKNOWN_CA:
    return "does not know the CA that signed our certificate";
  case SSL_AD_UNSUPPORTED_CERTIFICATE:
    return "says that our certificate is not for both servers and clients";
  case SSL_AD_CERTIFICATE_REQUIRED:
    return "requires a certificate, and we have none";
  case SSL_AD_BAD_CERTIFICATE:
  case SSL_AD_CERTIFICATE_REVOKED:
  case SSL_AD_CERTIFICATE_UNKNOWN:
  case SSL_AD_ACCESS_DENIED:
    return "rejects our certificate; its log says why";
  case SSL_AD_PROTOCOL_VERSION:
    return "speaks another version of TLS, or none";
  default:
    return std::string{"says: "} + SSL_alert_desc_string_long(number);
  }
}

} // namespace troupe::tls
