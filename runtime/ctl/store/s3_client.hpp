#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/property_tree/ptree.hpp>

#include <troupe/runtime/ctl/store/s3_transport.hpp>

namespace troupe::ctl {

struct s3_request {
  std::string_view method;
  std::string key{}; // empty: the bucket
  std::map<std::string, std::string> query{};
  std::map<std::string, std::string> headers{}; // by their names in lower case
  std::string_view body{};
  /// Errors with these codes are returned, not thrown.
  std::vector<std::string_view> tolerated{};
  /// Only an answer with this XML element is a success. A PUT needs an ETag.
  const char* result = nullptr;
};

struct s3_response : s3_answer {
  std::string error;  // its code, such as "NoSuchKey"
  std::string reason; // the same with its text, or why there was no answer
  boost::property_tree::ptree result;
};

/// Sends signed requests to one bucket. It repeats them after throttling,
/// server errors, incomplete answers and broken connections.
///
/// Errors:  throws `failure`, without any secret.
/// Threads: any.
class s3_client {
public:
  s3_client(std::string bucket, std::chrono::milliseconds patience);

  s3_response send(const s3_request& request);
  /// One attempt of a few seconds, whose result does not matter.
  void try_once(const s3_request& request) noexcept;

private:
  s3_response attempt(const s3_request& request,
                      std::chrono::seconds silence_max);
  void warn_of_renewal(const std::string& why);
  s3_response attempt_as(const aws_credentials& user, const s3_request& request,
                         std::chrono::seconds silence_max);

  const std::string bucket_;
  const std::chrono::milliseconds patience_;
  s3_transport transport_;
  std::mutex mutex_;                        // guards the rest
  std::optional<aws_credentials> accepted_; // the latest that have worked
  std::chrono::steady_clock::time_point warns_at_{};
};

} // namespace troupe::ctl
