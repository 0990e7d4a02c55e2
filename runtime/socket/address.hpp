#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/result.hpp>

namespace troupe::http {

/// The HTTP interface of a node, as a user names it.
struct address {
  std::string host = "127.0.0.1";
  std::string port = "8101";
  bool tls = false;
};

/// "host:port", "[v6]:port"
std::string to_string(const address& x);

/// Reads `host:port`, `host`, `:port` or `[v6]:port`, after an optional
/// `http://` or `https://`. The error is a sentence.
basic_result<address, std::string> read_address(std::string_view text);

} // namespace troupe::http
