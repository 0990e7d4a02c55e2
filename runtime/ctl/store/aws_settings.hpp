#pragma once

#include <string>

namespace troupe::ctl {

/// What the variables `AWS_...` and the shared files of AWS's tools say.
struct aws_settings {
  std::string key_id;
  std::string secret;
  std::string session_token;
  std::string region;
  std::string endpoint; // empty: that of AWS
  std::string ca_file;

  /// Reads the files anew, so that rotated credentials take effect. Throws
  /// `failure` without credentials.
  static aws_settings read();
};

} // namespace troupe::ctl
