#include <troupe/runtime/http/uri.hpp>

#include <troupe/cluster/hex_text.hpp>
#include <troupe/runtime/http/host.hpp>

#include <algorithm>
#include <format>

namespace troupe::http {

namespace {

bool unreserved(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z')
         || (c >= 'A' && c <= 'Z') || c == '-' || c == '.' || c == '_'
         || c == '~';
}

/// Takes the text up to the separator off the front.
std::string_view next_part(std::string_view& text, char separator) {
  auto at = std::min(text.find(separator), text.size());
  auto part = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return part;
}

/// Most clients write a space in a query as `+`, and a plus sign as %2B.
result<std::string> query_decode(std::string_view text) {
  std::string spaced(text);
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  return percent_decode(spaced);
}

} // namespace

result<std::string> percent_decode(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    unsigned char byte = 0;
    if (i + 2 >= text.size() || !parse_whole(text.substr(i + 1, 2), byte, 16))
      return api_error{api_errc::bad_percent_encoding,
                       "'" + std::string(text.substr(i, 3))
                           + "' is not % and two hexadecimal digits"};
    out += static_cast<char>(byte);
    i += 2;
  }
  return out;
}

std::string percent_encode(std::string_view text) {
  std::string out;
  for (char c : text)
    out += unreserved(c) ? std::string{c} : std::format("%{:02X}", c);
  return out;
}

result<uri> parse_uri(std::string_view text) {
  auto where = split_target(text);
  if (!where.absolute && !text.starts_with('/'))
    return api_error{api_errc::malformed,
                     "the request target does not start with '/'"};
  uri out;
  auto query = where.rest;
  auto path = next_part(query, '?');
  path.remove_prefix(std::min<std::size_t>(1, path.size()));
  bool last = path.empty();
  while (!last) {
    last = path.find('/') == path.npos;
    auto segment = percent_decode(next_part(path, '/'));
    if (!segment)
      return segment.error();
    out.path.push_back(std::move(*segment));
  }
  while (!query.empty()) {
    auto value_text = next_part(query, '&');
    if (value_text.empty())
      continue;
    auto name = query_decode(next_part(value_text, '='));
    if (!name)
      return name.error();
    auto value = query_decode(value_text);
    if (!value)
      return value.error();
    if (!out.query.emplace(*name, std::move(*value)).second)
      return api_error{api_errc::duplicate_parameter,
                       "'" + *name + "' is given more than once"};
  }
  return out;
}

} // namespace troupe::http
