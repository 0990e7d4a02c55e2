#include <troupe/runtime/ctl/store/s3_client.hpp>

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <random>
#include <sstream>
#include <thread>

#include <boost/algorithm/string/replace.hpp>
#include <boost/property_tree/xml_parser.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/warn.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::ctl {

namespace {

using namespace std::chrono_literals;
using namespace std::string_view_literals;

// It protects the body, as the signature covers it. Object Lock demands it.
std::string content_md5(std::string_view body) {
  std::array<unsigned char, 16> digest{};
  std::array<unsigned char, 25> text{};
  EVP_Digest(body.data(), body.size(), digest.data(), nullptr, EVP_md5(),
             nullptr);
  EVP_EncodeBlock(text.data(), digest.data(), digest.size());
  return {text.begin(), text.end() - 1};
}

signed_request encoded(const s3_location& where, const s3_request& request) {
  signed_request out{std::string{request.method},
                     where.path
                         + boost::replace_all_copy(
                             http::percent_encode(request.key), "%2F", "/"),
                     {},
                     request.headers};
  for (auto& [name, value] : request.query)
    out.query += (out.query.empty() ? "" : "&") + name + '='
                 + http::percent_encode(value);
  out.headers["host"] = where.host;
  out.headers["x-amz-content-sha256"] = "UNSIGNED-PAYLOAD";
  if (request.method == "PUT" || request.method == "POST") {
    out.headers["content-type"] = "application/octet-stream";
    out.headers["content-md5"] = content_md5(request.body);
  }
  return out;
}

// Empty unless the text is XML.
boost::property_tree::ptree xml_in(const std::string& text) try {
  boost::property_tree::ptree tree;
  std::istringstream in{text};
  read_xml(in, tree);
  return tree;
} catch (const boost::property_tree::xml_parser_error&) {
  return {};
}

// The service sends its status before it does some of its work, and a proxy may
// answer in its place. So only the service's result is a success.
void interpret(const s3_request& request, s3_response& answer) {
  bool has_failed = answer.status >= 300;
  bool is_file = request.method == "GET" && !request.result && !has_failed;
  auto tree = is_file ? boost::property_tree::ptree{} : xml_in(answer.body);
  auto result = request.result
                    ? tree.get_child_optional(request.result)
                    : boost::optional<boost::property_tree::ptree&>{};
  bool is_complete = request.result
                         ? result.has_value()
                         : request.method != "PUT" || !answer.etag.empty();
  answer.error = tree.get("Error.Code",
                          has_failed ? "status " + std::to_string(answer.status)
                          : is_complete ? ""
                                        : "the service has not confirmed it");
  auto message = tree.get("Error.Message", "");
  answer.reason = answer.error + (message.empty() ? "" : ": " + message);
  if (result)
    answer.result.swap(*result);
}

// Expired credentials may be replaced at any moment.
bool may_pass(const s3_response& answer) {
  constexpr std::array codes{"BadDigest"sv,
                             "BandwidthLimitExceeded"sv,
                             "ExpiredToken"sv,
                             "RequestTimeout"sv,
                             "PriorRequestNotComplete"sv,
                             "RequestLimitExceeded"sv,
                             "SlowDown"sv,
                             "RequestTimeoutException"sv,
                             "TooManyRequestsException"sv};
  return answer.status < 300 || answer.status >= 500 || answer.status == 408
         || answer.status == 429 || answer.error.contains("Throttl")
         || std::ranges::contains(codes, answer.error);
}

std::string hint_for(const s3_response& answer) {
  if (answer.status == 301 || answer.error == "AuthorizationHeaderMalformed")
    return "set AWS_REGION to the bucket's region";
  if (answer.error == "InvalidObjectState")
    return "the file is archived; get it back with aws s3api restore-object, "
           "and find the others with troupectl backup list --all";
  if (answer.error == "SecondLevelDomainForbidden")
    return "this service needs: aws configure set s3.addressing_style virtual";
  if (answer.status == 403)
    return "check the credentials, their permissions and this machine's clock";
  return answer.status == 404 ? "check the bucket's name, and AWS_ENDPOINT_URL"
                              : "check the service, and AWS_ENDPOINT_URL";
}

} // namespace

s3_client::s3_client(std::string bucket, std::chrono::milliseconds patience)
    : bucket_(std::move(bucket)),
      patience_(patience),
      transport_(s3_location::read(bucket_)) {
}

s3_response s3_client::attempt_as(const aws_credentials& user,
                                  const s3_request& request,
                                  std::chrono::seconds silence_max) {
  auto& where = transport_.location();
  auto wire = encoded(where, request);
  wire.sign(user, where.region,
            std::chrono::floor<std::chrono::seconds>(
                std::chrono::system_clock::now()));
  s3_response answer{
      transport_.send(wire, request.body, silence_max), {}, {}, {}};
  if (answer.status == 0)
    answer.reason = answer.error = answer.body;
  else
    interpret(request, answer);
  for (auto& secret : {user.secret, user.session_token})
    if (!secret.empty())
      boost::replace_all(answer.reason, secret, "...");
  if (std::lock_guard guard{mutex_}; answer.error.empty())
    accepted_ = user;
  return answer;
}

// A program may renew the credentials in several steps. Until the new ones
// work, the earlier ones do.
s3_response s3_client::attempt(const s3_request& request,
                               std::chrono::seconds silence_max) {
  std::unique_lock guard{mutex_};
  auto earlier = accepted_;
  guard.unlock();
  aws_credentials latest;
  try {
    latest = aws_credentials::read();
    if (earlier && latest != *earlier
        && s3_location::read(bucket_) != transport_.location())
      throw failure{exit_code::refused, "they are for another endpoint"};
  } catch (const failure& error) {
    if (!earlier)
      throw;
    warn_of_renewal(error.what);
    latest = *earlier;
  }
  auto answer = attempt_as(latest, request, silence_max);
  bool is_denied = answer.status >= 400 && answer.status <= 403;
  if (!is_denied || !earlier || *earlier == latest)
    return answer;
  auto second = attempt_as(*earlier, request, silence_max);
  if (second.error.empty())
    warn_of_renewal(answer.reason);
  return second;
}

void s3_client::warn_of_renewal(const std::string& why) {
  std::lock_guard guard{mutex_};
  auto now = std::chrono::steady_clock::now();
  if (now < warns_at_)
    return;
  warns_at_ = now + 1min;
  warn("the earlier credentials are used, because the new ones do not work: "
       + why.substr(0, 500));
}

s3_response s3_client::send(const s3_request& request) {
  thread_local std::minstd_rand random{std::random_device{}()};
  auto deadline = std::chrono::steady_clock::now() + patience_;
  auto warns_at = std::chrono::steady_clock::now() + 2s;
  auto silence_max =
      std::clamp(std::chrono::ceil<std::chrono::seconds>(patience_), 1s, 30s);
  for (auto pause = 100ms;; pause = std::min(2 * pause, 5000ms)) {
    auto answer = attempt(request, silence_max);
    if (answer.error.empty()
        || std::ranges::contains(request.tolerated, answer.error))
      return answer;
    auto what = std::string{request.method} + " s3://" + bucket_ + '/'
                + request.key + ": " + answer.reason.substr(0, 500);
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

void s3_client::try_once(const s3_request& request) noexcept try {
  attempt(request, 2s);
} catch (...) {
  return;
}

} // namespace troupe::ctl
