#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <troupe/runtime/socket/address.hpp>

namespace troupe::ctl {

using http::address;

/// Reads `host:port`, `host`, `:port` or `[v6]:port`, after an optional
/// `http://` or `https://`. Throws `failure` (usage).
address parse_address(std::string_view text);

/// Reads addresses with commas between them. Throws `failure` (usage).
std::vector<address> parse_addresses(std::string_view text);

} // namespace troupe::ctl
