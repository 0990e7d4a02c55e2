#include <troupe/runtime/http/server/header_checks.hpp>

#include <string>

#include <troupe/runtime/http/host.hpp>

namespace troupe::http {

namespace beast_http = boost::beast::http;

std::optional<api_error> check_host(const beast_http::request_header<>& head) {
  auto count = head.count(beast_http::field::host);
  if (count == 0 && head.version() >= 11)
    return api_error{api_errc::malformed, "the request has no Host header",
                     "HTTP/1.1 requires one: Host: NAME:PORT"};
  if (count > 1)
    return api_error{api_errc::malformed,
                     "the request has " + std::to_string(count)
                         + " Host headers",
                     "send one"};
  const std::string said(head[beast_http::field::host]);
  const std::string target(head.target());
  auto meant = split_target(target);
  const bool nowhere = meant.absolute && meant.host.empty();
  if (is_host(said) && is_host(meant.host) && !nowhere)
    return std::nullopt;
  return api_error{api_errc::malformed,
                   "'" + (is_host(said) ? std::string(meant.host) : said)
                       + "' is not a valid host",
                   "write NAME:PORT, or [ADDRESS]:PORT for IPv6"};
}

std::optional<api_error>
check_origin(const beast_http::request_header<>& head) {
  const std::string origin(head[beast_http::field::origin]);
  // Browsers let any page open a WebSocket to any host.
  if (origin.empty()
      || (head.method() == beast_http::verb::get
          && head.count(beast_http::field::upgrade) == 0))
    return std::nullopt;
  auto at = origin.find("://");
  auto from = at == std::string::npos ? origin : origin.substr(at + 3);
  const std::string target(head.target());
  auto meant = split_target(target);
  if (from == head[beast_http::field::host]
      && (!meant.absolute || from == meant.host))
    return std::nullopt;
  return api_error{api_errc::cross_origin,
                   "a page of " + origin
                       + " may not give commands to this node",
                   "give them from the node's own page, or with troupectl; a "
                   "proxy in between has to pass the Host header on"};
}

} // namespace troupe::http
