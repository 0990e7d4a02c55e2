#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <boost/algorithm/hex.hpp>
#include <openssl/evp.h>

namespace troupe::ctl {

class sha256 {
public:
  static constexpr std::size_t digest_bytes = 32;

  explicit sha256(std::string_view bytes = {}) {
    if (!context_ || EVP_DigestInit(context_.get(), EVP_sha256()) != 1)
      throw std::runtime_error{"OpenSSL cannot compute SHA-256"};
    add(bytes);
  }

  void add(std::string_view bytes) {
    EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  }

  /// Each of these two ends the computation.
  std::string digest() {
    std::string out(digest_bytes, '\0');
    EVP_DigestFinal(context_.get(),
                    reinterpret_cast<unsigned char*>(out.data()), nullptr);
    return out;
  }
  std::string hex() { return boost::algorithm::hex_lower(digest()); }

private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_{EVP_MD_CTX_new(),
                                                              EVP_MD_CTX_free};
};

} // namespace troupe::ctl
