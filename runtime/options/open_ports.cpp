#include <troupe/runtime/options/open_ports.hpp>

#include <troupe/runtime/link/net.hpp>

namespace troupe {

namespace {

/// Also what is not known here: listening fails, and says why.
bool on_loopback(const std::string& address) {
  auto where = link::parse_address(address);
  if (!where)
    return true;
  boost::asio::io_context context;
  link::error_code ec;
  link::tcp_resolver resolver{context.get_executor()};
  auto found = resolver.resolve(where->host, std::to_string(where->port),
                                link::tcp_resolver::passive, ec);
  return ec || found.empty()
         || found.begin()->endpoint().address().is_loopback();
}

} // namespace

std::vector<open_port> open_ports(const node_options& options) {
  std::vector<open_port> out;
  auto mode = tls::mode_of(options.tls);
  if (mode != tls::mode::require && !on_loopback(options.listen))
    out.push_back(
        {"links", options.listen, "join the cluster as a node",
         mode == tls::mode::off
             ? "set tls.cert, tls.key and tls.ca, or listen on 127.0.0.1"
             : "set tls.mode to require once all nodes have certificates"});
  if (options.http_access.empty() && !options.http.empty()
      && !on_loopback(options.http))
    out.push_back(
        {"http", "http://" + options.http, "control the cluster",
         "set http.access to a file of callers (troupectl token NAME "
         "--role admin writes the first), or http.listen to an address "
         "of 127.0.0.1"});
  return out;
}

failure refusal_of(const std::vector<open_port>& ports) {
  if (ports.empty())
    return {};
  failure out{errc::invalid_setting, "", ""};
  for (auto& x : ports) {
    out.detail += (out.detail.empty() ? "" : ", and ") + x.problem().what;
    out.hint += x.step + "; ";
  }
  out.hint += "or set insecure = true if everyone who can reach "
              + std::string{ports.size() == 1 ? "it" : "them"} + " is trusted";
  return out;
}

} // namespace troupe
