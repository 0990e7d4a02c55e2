#include <troupe/runtime/postgres/connection_settings.hpp>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <stdexcept>
#include <vector>

#include <boost/algorithm/string/predicate.hpp>
#include <libpq-fe.h>

namespace troupe::postgres {

namespace {

using value_map = std::map<std::string, std::string>;

[[noreturn]] void refuse(const std::string& why) {
  throw std::invalid_argument{
      "the PostgreSQL connection string " + why
      + " (it is not shown, because it may have a password)"};
}

// Calls a function of libpq that takes keywords and values.
auto with_arrays(const value_map& all, auto function) {
  std::vector<const char*> keywords, values;
  for (auto& [keyword, value] : all) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  return function(keywords.data(), values.data(), 0);
}

void check_uri(std::string_view text) {
  if (!text.starts_with("postgresql://") && !text.starts_with("postgres://"))
    return;
  auto rest = text.substr(text.find("//") + 2);
  auto at = rest.rfind('@');
  if (at != rest.npos && rest.find_first_of("/@") != at)
    refuse("has a '/' or '@' in its password, or an '@' after it: write them "
           "as %2F and %40");
}

// libpq reads "host= password=x" as a host, and quotes hosts in its errors.
void check_for_stray_passwords(const value_map& values) {
  for (auto& [keyword, value] : values)
    if (!keyword.ends_with("password")
        && (boost::icontains(value, "password=")
            || boost::icontains(value, "pwd=")
            || boost::contains(value, "://")))
      refuse(
          "has a password or URI within its " + keyword
          + ": look for an empty value, and separate the settings with spaces");
}

value_map parse(const std::string& text) {
  std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options{
      text.contains('\0') ? nullptr : PQconninfoParse(text.c_str(), nullptr),
      PQconninfoFree};
  if (!options)
    refuse("cannot be read: check its keywords, put a value with spaces in "
           "single quotes, and write a '%' in a URI as %25");
  value_map values;
  for (auto* one = options.get(); one->keyword; ++one)
    if (one->val && *one->val)
      values[one->keyword] = one->val;
  return values;
}

// libpq checks its options only when it connects, so it gets a path where no
// server can be.
void check_options(value_map values) {
  if (values["port"].find_first_not_of("0123456789, ") != std::string::npos)
    refuse("has a port that is no number");
  values.erase("hostaddr");
  values["host"] = "/dev/null";
  values["port"] = "5432";
  if (with_arrays(values, PQpingParams) == PQPING_NO_ATTEMPT)
    refuse("has an option with an invalid value, or names an unknown service");
}

} // namespace

connection_settings::connection_settings(
    const std::string& text, std::chrono::milliseconds statement_timeout)
    : timeout(statement_timeout) {
  using namespace std::chrono_literals;
  if (timeout < 1ms || timeout > 1h)
    throw std::invalid_argument{
        "the timeout of a PostgreSQL mirror must be from 1 ms to 1 hour"};
  check_uri(text);
  values_ = parse(text);
  check_for_stray_passwords(values_);
  check_options(values_);
  values_["client_encoding"] = "UTF8";
  values_.emplace("target_session_attrs", "read-write");
  values_.emplace("fallback_application_name", "troupe");
  if (auto& limit = values_["connect_timeout"];
      std::strtol(limit.c_str(), nullptr, 10) <= 0)
    limit = std::to_string(
        std::max(2s, std::chrono::ceil<std::chrono::seconds>(timeout / 2))
            .count());
}

pg_conn* connection_settings::connect() const {
  return with_arrays(values_, PQconnectdbParams);
}

} // namespace troupe::postgres
