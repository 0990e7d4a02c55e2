#include <troupe/runtime/ctl/client/tls_environment.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/tls/certificate.hpp>
#include <troupe/runtime/tls/trust.hpp>

#include <cstdlib>
#include <filesystem>

namespace troupe::ctl {

namespace {

std::string variable(const char* name) {
  auto* value = std::getenv(name);
  return value ? value : "";
}

/// What `certs make` puts beside a certificate counts without being named.
std::string beside_cert(const char* name, const std::string& file) {
  std::error_code ignored;
  std::filesystem::path cert{variable("TROUPE_CERT")};
  auto path = file.empty()
                  ? std::filesystem::path{cert}.replace_extension(".key")
                  : cert.parent_path() / file;
  auto named = variable(name);
  return named.empty() && !cert.empty()
                 && std::filesystem::exists(path, ignored)
             ? path.string()
             : named;
}

template <class T>
T of_variable(const char* name, tls::result<T> x) {
  if (!x)
    throw failure{exit_code::usage, std::string(name) + ": " + x.error().what,
                  x.error().step};
  return std::move(*x);
}

void show_certificate(SSL_CTX& to, const std::string& file) {
  auto chain = of_variable("TROUPE_CERT", tls::read_certificates(file));
  auto key_file = beside_cert("TROUPE_KEY", "");
  // Both may be in one file.
  auto key = key_file.empty() ? tls::read_key(file) : tls::read_key(key_file);
  if (!key && key_file.empty())
    throw failure{exit_code::usage, "TROUPE_CERT is set, and TROUPE_KEY is not",
                  "name the file of the certificate's key in TROUPE_KEY"};
  auto own = of_variable("TROUPE_KEY", std::move(key));
  if (SSL_CTX_use_cert_and_key(&to, chain.front().get(), own.get(), nullptr, 1)
      != 1)
    throw failure{exit_code::usage,
                  "TROUPE_KEY is not the key of the certificate in "
                  "TROUPE_CERT: "
                      + tls::last_error(),
                  "name files that were made together"};
  for (std::size_t i = 1; i < chain.size(); ++i)
    SSL_CTX_add1_chain_cert(&to, chain[i].get());
}

} // namespace

tls::context_ptr context_from_environment() {
  tls::store_ptr cas;
  if (auto file = beside_cert("TROUPE_CA", "ca.pem"); !file.empty())
    cas = tls::store_of(of_variable("TROUPE_CA", tls::read_certificates(file)));
  auto out = tls::client_context(std::move(cas));
  if (auto file = variable("TROUPE_CERT"); !file.empty())
    show_certificate(*out, file);
  return out;
}

std::string way_to_trust(const SSL& session) {
  switch (SSL_get_verify_result(&session)) {
  case X509_V_OK:
    return SSL_get0_peer_certificate(&session)
               ? "set TROUPE_CERT to a client certificate signed by a CA in "
                 "the node's http.client_ca"
               : "write http:// if that port speaks no TLS";
  case X509_V_ERR_HOSTNAME_MISMATCH:
    return "use a host name that the node's certificate covers, or reissue it "
           "for this name too";
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return "issue a new certificate for the node";
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return "check this machine's clock";
  default:
    return "name the file of the nodes' CAs in TROUPE_CA, if you trust this "
           "one";
  }
}

} // namespace troupe::ctl
