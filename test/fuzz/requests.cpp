#include "fuzz.hpp"

#include <algorithm>
#include <string>

#include <nlohmann/json.hpp>

#include <troupe/runtime/http/host.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::fuzz {

namespace {

std::string written(const http::uri& x) {
  std::string out;
  for (auto& segment : x.path)
    out += '/' + http::percent_encode(segment);
  if (out.empty())
    out = "/";
  char before = '?';
  for (auto& [name, value] : x.query) {
    out +=
        before + http::percent_encode(name) + '=' + http::percent_encode(value);
    before = '&';
  }
  return out;
}

std::string written(const http::json_members& x) {
  std::string out;
  for (auto& [name, value] : x)
    out += (out.empty() ? "{" : ",") + nlohmann::json(name).dump() + ':'
           + std::string(value);
  return out.empty() ? "{}" : out + '}';
}

} // namespace

void requests(std::string_view input) {
  auto end = std::min(input.find('\n'), input.size());
  auto target = input.substr(0, end);
  auto body = input.substr(std::min(end + 1, input.size()));
  (void)http::is_host(http::split_target(target).host);
  if (auto x = http::parse_uri(target)) {
    auto again = http::parse_uri(written(*x));
    must(again && again->path == x->path && again->query == x->query);
  } else {
    must(!x.error().detail.empty());
  }
  if (auto x = http::split_json_object(body)) {
    auto text = written(*x);
    auto again = http::split_json_object(text);
    must(again && *again == *x);
  } else {
    must(!x.error().detail.empty());
  }
}

} // namespace troupe::fuzz
