#pragma once

#include <string>

/// What the variables `AWS_...` and the shared files of AWS's tools say.
/// Reading throws `failure` for anything that would be understood otherwise
/// than by the AWS CLI.
namespace troupe::ctl {

struct aws_credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;

  /// Reads the files anew, so that renewed credentials take effect.
  static aws_credentials read();
  friend bool operator==(const aws_credentials&,
                         const aws_credentials&) = default;
};

/// Where the requests for one bucket go.
struct s3_location {
  std::string scheme; // "http" only if the endpoint says so
  std::string host;   // with the port, if there is one
  std::string path;   // of the bucket; it is encoded, and ends with a slash
  std::string region;
  std::string ca_file;

  static s3_location read(const std::string& bucket);
  friend bool operator==(const s3_location&, const s3_location&) = default;
};

} // namespace troupe::ctl
