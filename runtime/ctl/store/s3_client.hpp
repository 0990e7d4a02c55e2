#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/property_tree/ptree.hpp>

namespace troupe::ctl {

struct s3_request {
  const char* method;
  std::string key{}; // empty: the bucket
  /// Sorted, because libcurl before version 8.3 signs the query as it is.
  std::map<std::string, std::string> query{};
  std::vector<std::string> headers{};
  std::string_view body{};
  /// An error with this code is returned, not thrown.
  std::string_view tolerated{};
};

struct s3_response {
  long status = 0; // 0: there was no answer
  std::string body;
  std::string etag;
  std::string error; // its code, such as "NoSuchKey"

  /// Empty unless the body is XML.
  boost::property_tree::ptree xml() const;
};

/// Sends signed requests to one bucket. It repeats them after throttling,
/// server errors and broken connections.
///
/// Errors:  throws `failure`, without any secret.
/// Threads: any.
class s3_client {
public:
  s3_client(std::string bucket, std::chrono::milliseconds patience);

  s3_response send(const s3_request& request) const;
  /// One attempt of a few seconds, whose result does not matter.
  void try_once(const s3_request& request) const noexcept;

  /// Older versions of libcurl sort two headers wrongly if the name of one
  /// begins with that of the other.
  static bool signs_all_headers();

private:
  s3_response attempt(const s3_request& request,
                      std::chrono::seconds silence_max,
                      std::string& reason) const;

  const std::string bucket_;
  const std::chrono::milliseconds patience_;
};

} // namespace troupe::ctl
