#pragma once

#include <memory>
#include <string>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

/// TLS by OpenSSL 3, for links and for HTTP.
namespace troupe::tls {

template <auto Free>
struct free_by {
  template <class T>
  void operator()(T* x) const {
    Free(x);
  }
};

using context_ptr = std::unique_ptr<SSL_CTX, free_by<SSL_CTX_free>>;
using session_ptr = std::unique_ptr<SSL, free_by<SSL_free>>;
using certificate_ptr = std::unique_ptr<X509, free_by<X509_free>>;
using verification_ptr =
    std::unique_ptr<X509_STORE_CTX, free_by<X509_STORE_CTX_free>>;
using store_ptr = std::unique_ptr<X509_STORE, free_by<X509_STORE_free>>;
using key_ptr = std::unique_ptr<EVP_PKEY, free_by<EVP_PKEY_free>>;
using bio_ptr = std::unique_ptr<BIO, free_by<BIO_free_all>>;

/// What OpenSSL complained of last in this thread; it forgets it all.
std::string last_error();

} // namespace troupe::tls
