#include <troupe/runtime/ctl/store/s3_transport.hpp>

#include <curl/curl.h>

#include <utility>

#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

namespace {

using header_list = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

header_list list_of_headers(const signed_request& request) {
  curl_slist* all = nullptr;
  for (auto& [name, value] : request.headers)
    all = curl_slist_append(all, (name + ": ").append(value).c_str());
  return {all, curl_slist_free_all};
}

std::size_t take_body(char* data, std::size_t, std::size_t bytes, void* body) {
  constexpr std::size_t body_bytes_max = std::size_t{1} << 30;
  auto& to = *static_cast<std::string*>(body);
  return to.append(data, bytes).size() > body_bytes_max ? 0 : bytes;
}

/// libcurl's own limit is a rate, which the spaces that keep the completion of
/// an upload alive do not reach.
struct silence_watch {
  using clock = std::chrono::steady_clock;

  std::chrono::seconds limit;
  curl_off_t bytes = 0;
  clock::time_point since = clock::now();

  static int is_over(void* self, curl_off_t, curl_off_t received, curl_off_t,
                     curl_off_t sent) {
    auto& watch = *static_cast<silence_watch*>(self);
    if (std::exchange(watch.bytes, received + sent) != received + sent)
      watch.since = clock::now();
    return clock::now() - watch.since > watch.limit;
  }
};

bool is_lasting(CURLcode code) {
  return code == CURLE_PEER_FAILED_VERIFICATION
         || code == CURLE_SSL_CACERT_BADFILE
         || code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT;
}

std::string header_in(CURL* curl, const char* name) {
  curl_header* found = nullptr;
  return curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK
             ? found->value
             : "";
}

} // namespace

s3_transport::s3_transport(s3_location where) : where_(std::move(where)) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
}

auto s3_transport::take_handle() -> handle {
  std::lock_guard guard{mutex_};
  if (idle_.empty())
    return {curl_easy_init(), curl_easy_cleanup};
  auto last = std::move(idle_.back());
  idle_.pop_back();
  return last;
}

s3_answer s3_transport::send(const signed_request& request,
                             std::string_view body,
                             std::chrono::seconds silence_max) {
  auto url = where_.scheme + "://" + where_.host + request.path
             + (request.query.empty() ? "" : '?' + request.query);
  auto headers = list_of_headers(request);
  free_connections_.acquire();
  std::unique_ptr<s3_transport, void (*)(s3_transport*)> turn{
      this, [](auto* self) { self->free_connections_.release(); }};
  silence_watch watch{silence_max};
  s3_answer answer;
  auto owner = take_handle();
  auto* curl = owner.get();
  curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  if (!where_.ca_file.empty())
    curl_easy_setopt(curl, CURLOPT_CAINFO, where_.ca_file.c_str());
  if (request.headers.contains("content-type")) {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.empty() ? "" : body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(body.size()));
    curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, 1L << 20);
  }
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, 3600L);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, silence_watch::is_over);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &watch);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer.body);
  if (auto code = curl_easy_perform(curl); code != CURLE_OK) {
    std::string reason = curl_easy_strerror(
        code == CURLE_ABORTED_BY_CALLBACK ? CURLE_OPERATION_TIMEDOUT : code);
    if (is_lasting(code))
      throw failure{exit_code::refused, where_.host + ": " + reason,
                    "check AWS_ENDPOINT_URL and AWS_CA_BUNDLE"};
    return {0, std::move(reason), {}};
  }
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
  answer.etag = header_in(curl, "ETag");
  answer.has_delete_marker = header_in(curl, "x-amz-delete-marker") == "true";
  curl_easy_reset(curl);
  std::lock_guard guard{mutex_};
  idle_.push_back(std::move(owner));
  return answer;
}

} // namespace troupe::ctl
