#include <troupe/runtime/ctl/client/address.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <algorithm>

namespace troupe::ctl {

address parse_address(std::string_view text) {
  auto found = http::read_address(text);
  if (!found)
    throw failure{exit_code::usage, found.error(),
                  "write it as HOST:PORT, for example 127.0.0.1:8101"};
  return *found;
}

std::vector<address> parse_addresses(std::string_view text) {
  std::vector<address> out;
  for (std::size_t at = 0; at <= text.size();) {
    auto end = std::min(text.find(',', at), text.size());
    out.push_back(parse_address(trimmed(text.substr(at, end - at))));
    at = end + 1;
  }
  return out;
}

} // namespace troupe::ctl
