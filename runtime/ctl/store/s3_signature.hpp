#pragma once

#include <chrono>
#include <map>
#include <string>

#include <troupe/runtime/ctl/store/aws_settings.hpp>

namespace troupe::ctl {

/// A request as it is sent.
struct signed_request {
  std::string method;
  std::string path;  // encoded
  std::string query; // encoded and sorted, without the question mark
  /// By their names in lower case. They include `host` and
  /// `x-amz-content-sha256`.
  std::map<std::string, std::string> headers;

  /// Adds the headers of AWS's Signature Version 4. libcurl's own signing is
  /// not used, because most of its versions have some fault in it.
  void sign(const aws_credentials& with, const std::string& region,
            std::chrono::sys_seconds now);
};

} // namespace troupe::ctl
