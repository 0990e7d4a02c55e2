#include <troupe/runtime/ctl/store/aws_settings.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <boost/property_tree/ini_parser.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

namespace {

using boost::property_tree::ptree;

std::string variable(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

std::string first_of(std::initializer_list<std::string> values) {
  const auto* found =
      std::ranges::find_if(values, [](auto& one) { return !one.empty(); });
  return found == values.end() ? "" : *found;
}

// The parser's own message could quote a line.
ptree section_of(const char* path_variable, const char* usual_path,
                 const std::string& name) {
  auto path =
      first_of({variable(path_variable), variable("HOME") + usual_path});
  ptree all;
  try {
    if (std::error_code ignored; std::filesystem::exists(path, ignored))
      read_ini(path, all);
  } catch (const boost::property_tree::ini_parser_error& error) {
    throw failure{exit_code::refused,
                  "cannot read " + path
                      + (error.line() > 0
                             ? ", line " + std::to_string(error.line())
                             : "")};
  }
  auto found = all.find(name);
  return found == all.not_found() ? ptree{} : found->second;
}

} // namespace

aws_settings aws_settings::read() {
  auto profile = first_of({variable("AWS_PROFILE"), "default"});
  auto config =
      section_of("AWS_CONFIG_FILE", "/.aws/config",
                 profile == "default" ? profile : "profile " + profile);
  aws_settings out{
      variable("AWS_ACCESS_KEY_ID"),
      variable("AWS_SECRET_ACCESS_KEY"),
      variable("AWS_SESSION_TOKEN"),
      first_of({variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"),
                config.get("region", ""), "us-east-1"}),
      first_of({variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL"),
                config.get("endpoint_url", "")}),
      first_of({variable("AWS_CA_BUNDLE"), config.get("ca_bundle", "")})};
  if (out.key_id.empty()) {
    auto own =
        section_of("AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials", profile);
    auto& keys = own.count("aws_access_key_id") > 0 ? own : config;
    out.key_id = keys.get("aws_access_key_id", "");
    out.secret = keys.get("aws_secret_access_key", "");
    out.session_token = keys.get("aws_session_token", "");
  }
  if (out.key_id.empty() || out.secret.empty())
    throw failure{
        exit_code::refused, "there are no credentials for object storage",
        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put the profile "
            + profile
            + " into ~/.aws/credentials or AWS_SHARED_CREDENTIALS_FILE"};
  auto all =
      out.key_id + out.secret + out.session_token + out.region + out.endpoint;
  if (std::ranges::any_of(all, [](char c) { return c <= ' '; }))
    throw failure{exit_code::refused, "an AWS credential, the region or the "
                                      "endpoint has a space or a line end"};
  return out;
}

} // namespace troupe::ctl
