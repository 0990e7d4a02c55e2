#include <troupe/runtime/ctl/store/aws_settings.hpp>

#include <curl/curl.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include <boost/algorithm/string.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/store/aws_profiles.hpp>

namespace troupe::ctl {

namespace {

std::string variable(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

std::string first_of(std::initializer_list<std::string> values) {
  const auto* found =
      std::ranges::find_if(values, [](auto& one) { return !one.empty(); });
  return found == values.end() ? "" : *found;
}

std::string value_in(const aws_section& section, const std::string& name) {
  auto found = section.find(name);
  return found == section.end() ? "" : found->second;
}

[[noreturn]] void refuse_setting(const std::string& what,
                                 const std::string& hint) {
  throw failure{exit_code::refused, what, hint};
}

std::string expanded(const std::string& path) {
  if (path.contains('$') || (path.starts_with('~') && !path.starts_with("~/")))
    refuse_setting("the path " + path + " is not expanded", "write it in full");
  if (!path.starts_with('~'))
    return path;
  static const std::string home = [] {
    const auto* user = ::getpwuid(::getuid());
    return first_of({variable("HOME"), user ? user->pw_dir : ""});
  }();
  return home + path.substr(1);
}

// The value is not shown, because it may be a secret.
std::string checked(const std::string& name, std::string value) {
  auto is_quote = [](char c) { return c == '"' || c == '\''; };
  if (std::ranges::any_of(value, [](unsigned char c) { return c <= ' '; })
      || (!value.empty() && is_quote(value[0]) && is_quote(value.back())))
    refuse_setting("the AWS setting " + name
                       + " has quotes, a space, a comment or a line end",
                   "write only the value itself after the equals sign");
  return value;
}

/// The chosen profile. The file of credentials wins over the other one.
struct aws_profile {
  aws_profile() {
    auto config = read_aws_file(
        expanded(first_of({variable("AWS_CONFIG_FILE"), "~/.aws/config"})));
    auto credentials = read_aws_file(expanded(first_of(
        {variable("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials"})));
    own = credentials[name];
    if (name == "default" && config.contains(name)
        && find_aws_section(config, "profile", name))
      refuse_setting("the AWS config has both [default] and [profile default]",
                     "keep only one of them");
    if (auto* found = find_aws_section(config, "profile", name))
      configured = *found;
    else if (name == "default")
      configured = config[name];
    else if (own.empty())
      refuse_setting("the AWS profile " + name + " does not exist",
                     "check AWS_PROFILE, and write [profile NAME] in "
                     "~/.aws/config, but [NAME] in ~/.aws/credentials");
    auto title = get("services");
    if (auto* found = find_aws_section(config, "services", title))
      services = *found;
    else if (!title.empty())
      refuse_setting("the AWS profile " + name + " names the section [services "
                         + title + "], which does not exist",
                     "add it to ~/.aws/config");
  }

  std::string get(const std::string& setting) const {
    return first_of({value_in(own, setting), value_in(configured, setting)});
  }
  bool flag(const char* variable_name, const std::string& setting) const {
    auto value = checked(
        setting, first_of({variable(variable_name), get(setting), "false"}));
    if (!boost::iequals(value, "true") && !boost::iequals(value, "false"))
      refuse_setting(
          "the AWS setting " + setting + " is neither true nor false", "");
    return boost::iequals(value, "true");
  }

  std::string name = first_of(
      {variable("AWS_PROFILE"), variable("AWS_DEFAULT_PROFILE"), "default"});
  aws_section own;
  aws_section configured;
  aws_section services;
};

// The CLI would prefer these sources to the profile's keys.
const aws_section& section_with_keys(const aws_profile& profile) {
  bool has_own_keys = profile.own.contains("aws_access_key_id");
  for (std::string source :
       {"role_arn", "sso_session", "sso_start_url", "credential_process"})
    if (!profile.get(source).empty()
        && !(has_own_keys && source == "credential_process"))
      refuse_setting("the AWS profile " + profile.name + " has " + source
                         + ", which is not supported",
                     "use the result of: aws configure export-credentials");
  return has_own_keys ? profile.own : profile.configured;
}

std::string endpoint_of(const aws_profile& profile) {
  if (profile.flag("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                   "ignore_configured_endpoint_urls"))
    return {};
  auto endpoint =
      first_of({variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL"),
                value_in(profile.services, "s3.endpoint_url"),
                profile.get("endpoint_url")});
  // A plug-in of the CLI reads this one. Without it, the data would go to AWS.
  if (endpoint.empty() && !profile.get("s3.endpoint_url").empty())
    refuse_setting("the AWS profile " + profile.name
                       + " has an endpoint_url within its setting s3",
                   "move it into the profile itself");
  return checked("endpoint_url", endpoint);
}

void use_endpoint(s3_location& to, const std::string& endpoint) {
  std::unique_ptr<CURLU, void (*)(CURLU*)> url{curl_url(), curl_url_cleanup};
  bool is_url =
      curl_url_set(url.get(), CURLUPART_URL, endpoint.c_str(), 0) == CURLUE_OK;
  auto part = [&](CURLUPart which) {
    char* text = nullptr;
    curl_url_get(url.get(), which, &text, CURLU_NO_DEFAULT_PORT);
    std::unique_ptr<char, void (*)(void*)> owner{text, curl_free};
    return std::string{text ? text : ""};
  };
  to.scheme = part(CURLUPART_SCHEME);
  if (!is_url || (to.scheme != "https" && to.scheme != "http")
      || endpoint.find_first_of("@?#") != endpoint.npos)
    refuse_setting("the S3 endpoint is not of the form https://HOST[:PORT]",
                   "write https:// before it, or http:// to send the data and "
                   "the session token unencrypted");
  auto port = part(CURLUPART_PORT);
  to.host = part(CURLUPART_HOST) + (port.empty() ? "" : ':' + port);
  to.path =
      boost::trim_right_copy_if(part(CURLUPART_PATH), boost::is_any_of("/"))
      + '/';
}

void use_aws(s3_location& to, const aws_profile& profile) {
  if (boost::iequals(profile.get("s3.use_accelerate_endpoint"), "true"))
    refuse_setting("the AWS setting use_accelerate_endpoint is not supported",
                   "use another profile");
  bool is_dual =
      profile.flag("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint")
      || boost::iequals(profile.get("s3.use_dualstack_endpoint"), "true");
  to.scheme = "https";
  to.host =
      (profile.flag("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint") ? "s3-fips."
                                                                  : "s3.")
      + ((is_dual ? "dualstack." : "") + to.region)
      + (to.region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
  to.path = "/";
}

} // namespace

aws_credentials aws_credentials::read() {
  aws_credentials out{variable("AWS_ACCESS_KEY_ID"),
                      variable("AWS_SECRET_ACCESS_KEY"),
                      variable("AWS_SESSION_TOKEN")};
  if (out.key_id.empty()) {
    aws_profile profile;
    auto& keys = section_with_keys(profile);
    out = {value_in(keys, "aws_access_key_id"),
           value_in(keys, "aws_secret_access_key"),
           first_of({value_in(keys, "aws_session_token"),
                     value_in(keys, "aws_security_token")})};
  }
  if (out.key_id.empty() || out.secret.empty())
    refuse_setting("there are no credentials for object storage",
                   "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put "
                   "them into a profile of ~/.aws/credentials");
  return {checked("aws_access_key_id", out.key_id),
          checked("aws_secret_access_key", out.secret),
          checked("aws_session_token", out.session_token)};
}

s3_location s3_location::read(const std::string& bucket) {
  aws_profile profile;
  s3_location out;
  out.region =
      checked("region",
              first_of({variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"),
                        profile.get("region"), "us-east-1"}));
  if (!boost::all(out.region, boost::is_alnum() || boost::is_any_of("-_")))
    refuse_setting("the AWS region is not a name such as eu-central-1", "");
  out.ca_file =
      expanded(first_of({variable("AWS_CA_BUNDLE"), profile.get("ca_bundle")}));
  auto endpoint = endpoint_of(profile);
  endpoint.empty() ? use_aws(out, profile) : use_endpoint(out, endpoint);
  auto style = first_of({profile.get("s3.addressing_style"), "auto"});
  if (style != "auto" && style != "path" && style != "virtual")
    refuse_setting("the AWS setting addressing_style is not known",
                   "write auto, path or virtual");
  // No certificate covers a name with further dots.
  bool fits_host = !(bucket.contains('.') && out.scheme == "https")
                   && !out.host.starts_with('[')
                   && !boost::all(out.host, boost::is_any_of("0123456789.:"));
  if (fits_host
      && (style == "virtual" || (style == "auto" && endpoint.empty())))
    out.host = bucket + '.' + out.host;
  else
    out.path += bucket + '/';
  return out;
}

} // namespace troupe::ctl
