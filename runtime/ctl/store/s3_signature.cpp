#include <troupe/runtime/ctl/store/s3_signature.hpp>

#include <openssl/hmac.h>

#include <format>

#include <troupe/runtime/ctl/store/sha256.hpp>

namespace troupe::ctl {

static std::string hmac_sha256(const std::string& key, std::string_view text) {
  std::string out(sha256::digest_bytes, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       reinterpret_cast<unsigned char*>(out.data()), nullptr);
  return out;
}

void signed_request::sign(const aws_credentials& with,
                          const std::string& region,
                          std::chrono::sys_seconds now) {
  auto time = headers["x-amz-date"] = std::format("{:%Y%m%dT%H%M%SZ}", now);
  if (!with.session_token.empty())
    headers["x-amz-security-token"] = with.session_token;
  std::string lines, names;
  for (auto& [name, value] : headers) {
    lines += std::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  auto key = "AWS4" + with.secret;
  std::string scope;
  for (const std::string& part : std::initializer_list<std::string>{
           time.substr(0, 8), region, "s3", "aws4_request"}) {
    key = hmac_sha256(key, part);
    scope += (scope.empty() ? "" : "/") + part;
  }
  sha256 request{std::format("{}\n{}\n{}\n{}\n{}\n{}", method, path, query,
                             lines, names, headers.at("x-amz-content-sha256"))};
  auto signature = hmac_sha256(key, std::format("AWS4-HMAC-SHA256\n{}\n{}\n{}",
                                                time, scope, request.hex()));
  headers["authorization"] = std::format(
      "AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
      with.key_id, scope, names, boost::algorithm::hex_lower(signature));
}

} // namespace troupe::ctl
