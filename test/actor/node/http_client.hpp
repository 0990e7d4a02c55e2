#pragma once

#include <chrono>
#include <sstream>
#include <string>
#include <thread>

#include <boost/asio/ip/tcp.hpp>

#include <troupe/runtime/link/net.hpp>
#include <troupe/troupe.hpp>

namespace troupe::test {

/// A node of its own, with HTTP, at ports of the system's choice.
inline node_options with_http(const std::string& name) {
  node_options out;
  out.name = name;
  out.listen = "127.0.0.1:0";
  out.http = "127.0.0.1:0";
  out.temporary_data = true;
  return out;
}

struct http_reply {
  std::string status; // "200"
  std::string body;
};

/// Asks on a connection of its own. Empty: no whole answer came.
inline http_reply ask_http(const node& to, const std::string& method,
                           const std::string& path,
                           const std::string& body = "",
                           const std::string& headers = "") {
  auto at = to.http_address();
  auto where = *link::parse_address(at);
  boost::asio::ip::tcp::iostream s{where.host, std::to_string(where.port)};
  s << method << " " << path << " HTTP/1.1\r\nHost: " << at
    << "\r\nConnection: close\r\n"
    << headers << "Content-Length: " << body.size() << "\r\n\r\n"
    << body << std::flush;
  std::stringstream all;
  all << s.rdbuf();
  auto text = all.str();
  auto end = text.find("\r\n\r\n");
  if (end == text.npos)
    return {};
  return {text.substr(9, 3), text.substr(end + 4)};
}

template <class F>
bool eventually(F check) {
  auto until = std::chrono::steady_clock::now() + std::chrono::seconds{30};
  while (!check()) {
    if (std::chrono::steady_clock::now() > until)
      return false;
    std::this_thread::yield();
  }
  return true;
}

} // namespace troupe::test
