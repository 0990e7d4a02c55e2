#include <troupe/runtime/ctl/store/s3_client.hpp>

#include <curl/curl.h>
#include <openssl/evp.h>

#include <array>
#include <memory>
#include <random>
#include <sstream>
#include <thread>

#include <boost/algorithm/string/replace.hpp>
#include <boost/property_tree/xml_parser.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/warn.hpp>
#include <troupe/runtime/ctl/store/aws_settings.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

using namespace std::chrono_literals;

std::string url_of(const aws_settings& aws, const std::string& bucket,
                   const s3_request& request) {
  auto host = "s3." + aws.region
              + (aws.region.starts_with("cn-") ? ".amazonaws.com.cn"
                                               : ".amazonaws.com");
  // The certificate of AWS does not cover a name with further dots.
  auto url =
      !aws.endpoint.empty()
          ? aws.endpoint.substr(0, aws.endpoint.find_last_not_of('/') + 1) + '/'
                + bucket
      : bucket.contains('.') ? "https://" + host + '/' + bucket
                             : "https://" + bucket + '.' + host;
  url +=
      '/'
      + boost::replace_all_copy(http::percent_encode(request.key), "%2F", "/");
  for (char separator = '?'; auto& [name, value] : request.query)
    url += std::exchange(separator, '&') + name + '='
           + http::percent_encode(value);
  return url;
}

// It protects the body, as the signature covers it. Object Lock demands it.
std::string content_md5(std::string_view body) {
  std::array<unsigned char, 16> digest{};
  std::array<unsigned char, 25> text{};
  EVP_Digest(body.data(), body.size(), digest.data(), nullptr, EVP_md5(),
             nullptr);
  EVP_EncodeBlock(text.data(), digest.data(), digest.size());
  return "Content-MD5: " + std::string{text.begin(), text.end() - 1};
}

using header_list = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

header_list headers_of(const aws_settings& aws, const s3_request& request,
                       bool has_body) {
  auto lines = request.headers;
  lines.emplace_back("x-amz-content-sha256: UNSIGNED-PAYLOAD");
  if (!aws.session_token.empty())
    lines.push_back("x-amz-security-token: " + aws.session_token);
  if (has_body)
    lines.insert(lines.end(), {"Content-Type: application/octet-stream",
                               content_md5(request.body)});
  curl_slist* all = nullptr;
  for (auto& line : lines)
    all = curl_slist_append(all, line.c_str());
  return {all, curl_slist_free_all};
}

std::size_t take_body(char* data, std::size_t, std::size_t bytes, void* body) {
  constexpr std::size_t body_bytes_max = std::size_t{1} << 30;
  auto& to = *static_cast<std::string*>(body);
  return to.append(data, bytes).size() > body_bytes_max ? 0 : bytes;
}

// Each thread keeps its connection.
CURL* own_handle() {
  thread_local std::unique_ptr<CURL, void (*)(CURL*)> handle{curl_easy_init(),
                                                             curl_easy_cleanup};
  curl_easy_reset(handle.get());
  return handle.get();
}

bool is_lasting(CURLcode code) {
  return code == CURLE_PEER_FAILED_VERIFICATION
         || code == CURLE_SSL_CACERT_BADFILE
         || code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT;
}

// Expired credentials may be replaced at any moment. A request that has
// succeeded so far can still end with an error.
bool may_pass(const s3_response& answer) {
  return answer.status < 300 || answer.status >= 500 || answer.status == 408
         || answer.status == 429 || answer.error == "RequestTimeout"
         || answer.error == "ExpiredToken" || answer.error == "BadDigest";
}

std::string hint_for(const s3_response& answer) {
  if (answer.status == 301 || answer.error == "AuthorizationHeaderMalformed")
    return "set AWS_REGION to the bucket's region";
  if (answer.status == 403)
    return "check the credentials, their permissions and this machine's clock";
  return answer.status == 404 ? "check the bucket's name, and AWS_ENDPOINT_URL"
                              : "check the service, and AWS_ENDPOINT_URL";
}

} // namespace

boost::property_tree::ptree s3_response::xml() const try {
  boost::property_tree::ptree tree;
  std::istringstream text{body};
  read_xml(text, tree);
  return tree;
} catch (const boost::property_tree::xml_parser_error&) {
  return {};
}

s3_client::s3_client(std::string bucket, std::chrono::milliseconds patience)
    : bucket_(std::move(bucket)), patience_(patience) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
}

bool s3_client::signs_all_headers() {
  return curl_version_info(CURLVERSION_NOW)->version_num
         >= CURL_VERSION_BITS(8, 10, 0);
}

s3_response s3_client::attempt(const s3_request& request,
                               std::chrono::seconds silence_max,
                               std::string& reason) const {
  auto aws = aws_settings::read();
  std::string_view method = request.method;
  bool has_body = method == "PUT" || method == "POST";
  auto headers = headers_of(aws, request, has_body);
  s3_response answer;
  auto* curl = own_handle();
  curl_easy_setopt(curl, CURLOPT_URL, url_of(aws, bucket_, request).c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_AWS_SIGV4,
                   ("aws:amz:" + aws.region + ":s3").c_str());
  curl_easy_setopt(curl, CURLOPT_USERNAME, aws.key_id.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, aws.secret.c_str());
  if (!aws.ca_file.empty())
    curl_easy_setopt(curl, CURLOPT_CAINFO, aws.ca_file.c_str());
  if (has_body) {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS,
                     request.body.empty() ? "" : request.body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, 1L << 20);
  }
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT,
                   static_cast<long>(silence_max.count()));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME,
                   static_cast<long>(silence_max.count()));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer.body);
  if (auto code = curl_easy_perform(curl); code != CURLE_OK) {
    reason = curl_easy_strerror(code);
    if (is_lasting(code))
      throw failure{exit_code::refused, "s3://" + bucket_ + ": " + reason,
                    "check AWS_ENDPOINT_URL and AWS_CA_BUNDLE"};
    return {};
  }
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
  if (curl_header* etag = nullptr;
      curl_easy_header(curl, "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK)
    answer.etag = etag->value;
  auto tree = answer.status >= 300 || method == "POST"
                  ? answer.xml()
                  : boost::property_tree::ptree{};
  answer.error = tree.get(
      "Error.Code",
      answer.status >= 300 ? "status " + std::to_string(answer.status) : "");
  reason = answer.error
           + (tree.get("Error.Message", "").empty()
                  ? ""
                  : ": " + tree.get("Error.Message", ""));
  for (auto& secret : {aws.secret, aws.session_token})
    if (!secret.empty())
      boost::replace_all(reason, secret, "...");
  return answer;
}

s3_response s3_client::send(const s3_request& request) const {
  thread_local std::minstd_rand random{std::random_device{}()};
  auto deadline = std::chrono::steady_clock::now() + patience_;
  auto warns_at = std::chrono::steady_clock::now() + 2s;
  auto silence_max =
      std::clamp(std::chrono::ceil<std::chrono::seconds>(patience_), 1s, 30s);
  for (auto pause = 100ms;; pause = std::min(2 * pause, 5000ms)) {
    std::string reason;
    auto answer = attempt(request, silence_max, reason);
    if (answer.status != 0
        && (answer.error.empty() || answer.error == request.tolerated))
      return answer;
    auto what = request.method + (" s3://" + bucket_) + '/' + request.key + ": "
                + reason.substr(0, 500);
    auto now = std::chrono::steady_clock::now();
    if (!may_pass(answer) || now + pause > deadline)
      throw failure{may_pass(answer) ? exit_code::unreachable
                                     : exit_code::refused,
                    what, hint_for(answer)};
    if (now >= warns_at) {
      warn(what + "; trying again");
      warns_at = now + 30s;
    }
    std::this_thread::sleep_for(pause / 2 + pause * (random() % 100) / 200);
  }
}

void s3_client::try_once(const s3_request& request) const noexcept try {
  std::string reason;
  attempt(request, 2s, reason);
} catch (...) {
  return;
}

} // namespace troupe::ctl
