#include <troupe/runtime/http/server/sender.hpp>

#include <troupe/cluster/protocol/protocol.hpp>
#include <troupe/runtime/tls/certificate.hpp>

#include <boost/beast/http/rfc7230.hpp>

#include <algorithm>

namespace troupe::http {

namespace net = boost::asio;
namespace beast_http = boost::beast::http;

namespace {

net::ip::address as_ipv4(const net::ip::address& x) {
  if (!x.is_v6() || !x.to_v6().is_v4_mapped())
    return x;
  return net::ip::make_address_v4(net::ip::v4_mapped, x.to_v6());
}

/// By which the file of `http.access` may know a client.
std::vector<std::string> names_in(tls::certificate_ptr shown) {
  if (!shown)
    return {};
  tls::certificate x{std::move(shown)};
  auto out = x.names();
  if (auto name = x.common_name(); !name.empty()) {
    std::erase(out, name);
    out.insert(out.begin(), name);
  }
  return out;
}

/// Browsers add these headers, and let no page take them away: Origin to
/// commands, Accept-Language to everything. Programs whose fetch() does that
/// too give themselves away by Sec-Fetch-Mode alone, which no page can set.
bool may_be_from_page(const beast_http::fields& head) {
  auto has = [&](boost::beast::string_view name) {
    return head.count(name) > 0;
  };
  bool program = has("Sec-Fetch-Mode") && !has("Sec-Fetch-Site");
  return has("Origin") || (has("Accept-Language") && !program);
}

/// A GET for an image or a script has no Origin.
bool is_from_other_site(const beast_http::fields& head) {
  auto origin = head[beast_http::field::origin];
  return head["Sec-Fetch-Site"].ends_with("-site")
         || (!origin.empty()
             && !origin.ends_with(
                 "://" + std::string{head[beast_http::field::host]}));
}

bool is_protobuf(const beast_http::fields& head) {
  auto type = head[beast_http::field::content_type];
  type = type.substr(0, type.find_first_of("; "));
  return boost::beast::iequals(type, "application/x-protobuf")
         || boost::beast::iequals(type, "application/protobuf");
}

bool asks_for_client_protocol(const beast_http::request_header<>& head) {
  auto lists = [&](beast_http::field name, std::string_view token) {
    return beast_http::token_list{head[name]}.exists(
        {token.data(), token.size()});
  };
  return head.method() == beast_http::verb::get
         && lists(beast_http::field::upgrade, "websocket")
         && lists(beast_http::field::sec_websocket_protocol,
                  protocol::subprotocol);
}

} // namespace

api_request sender_of(stream& connection) {
  api_request out;
  boost::system::error_code ec; // it is gone: that is found out elsewhere
  auto client = as_ipv4(connection.socket().remote_endpoint(ec).address());
  out.address = client.to_string();
  out.shown.certificate = names_in(connection.certificate());
  return out;
}

// HTTP defines repeated headers as one list. Two tokens or two values of
// traceparent are thus invalid.
static std::string joined_values(const beast_http::request_header<>& head,
                                 boost::beast::string_view name) {
  std::string out;
  for (auto [next, end] = head.equal_range(name); next != end; ++next)
    out.append(out.empty() ? "" : ", ")
        .append(next->value().data(), next->value().size());
  return out;
}

api_request with_head(api_request sender,
                      const beast_http::request_header<>& head) {
  auto out = std::move(sender);
  out.method = std::string(head.method_string());
  out.target = std::string(head.target());
  out.host = std::string(head[beast_http::field::host]);
  out.idempotency_key = std::string(head["Idempotency-Key"]);
  out.is_protobuf = is_protobuf(head);
  out.is_client = asks_for_client_protocol(head);
  out.from_page = may_be_from_page(head);
  out.from_other_site = is_from_other_site(head);
  out.is_reconnection = head.count("Last-Event-ID") > 0;
  out.shown.authorization = joined_values(head, "Authorization");
  if (auto parent = joined_values(head, "traceparent"); !parent.empty())
    out.trace = trace_context{parent, joined_values(head, "tracestate")};
  return out;
}

} // namespace troupe::http
