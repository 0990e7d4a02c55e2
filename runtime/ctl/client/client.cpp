#include <troupe/runtime/ctl/client/client.hpp>

#include <troupe/runtime/ctl/client/tls_environment.hpp>
#include <troupe/runtime/tls/trust.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <nlohmann/json.hpp>

#include <netinet/tcp.h>

#include <algorithm>
#include <array>

namespace troupe::ctl {

namespace net = boost::asio;
namespace beast = boost::beast;
namespace beast_http = boost::beast::http;
using boost::system::error_code;

namespace {

/// What another server than a node's says first.
std::string first_line(const std::string& body) {
  constexpr std::size_t shown_max = 200;
  return body.substr(0, std::min(body.find_first_of("\r\n"), shown_max));
}

/// So that following a node that lost its power ends within half a minute.
void probe_silence(net::ip::tcp::socket& socket) {
  error_code ignored;
  socket.set_option(net::socket_base::keep_alive(true), ignored);
  auto set = [&](int name, int value) {
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, name, &value,
                 sizeof value);
  };
  set(TCP_KEEPIDLE, 10);
  set(TCP_KEEPINTVL, 5);
  set(TCP_KEEPCNT, 3);
}

} // namespace

client::client(std::vector<address> nodes, std::string token)
    : nodes_(std::move(nodes)), token_(std::move(token)) {
}

std::string client::where() const {
  return to_string(nodes_[at_]);
}

bool client::pass_over() {
  disconnect();
  at_ = (at_ + 1) % nodes_.size();
  return nodes_.size() > 1;
}

void client::disconnect() {
  if (connected_)
    wire_.stream().close();
  buffer_.clear();
  buffer_.reserve(64u << 10); // otherwise Beast reads 512 bytes at a time
  connected_ = false;
}

no_answer client::lost(error_code why) {
  if (auto said = wire_.stream().trouble(); !said.empty())
    return {
        {exit_code::unreachable, where() + ' ' + said, way_to_trust(*session_)},
        answered_}; // else it refused our certificate, and read nothing
  if (why == beast::error::timeout)
    return {{exit_code::deadline, where() + " did not answer in time",
             "try again with a longer --timeout"},
            true};
  if (!answered_)
    return {{exit_code::unreachable,
             where() + " accepts connections, but gives no HTTP answer: "
                 + why.message(),
             "this may be the port for links between nodes: use the node's "
             "HTTP address; or the node is stopping"},
            true};
  return {{exit_code::unreachable,
           "lost the connection to " + where() + ": " + why.message(),
           "see whether the node still runs, or ask another with --addr"},
          true};
}

void client::refuse(unsigned status, const std::string& body) const {
  auto code = status == 504 ? exit_code::deadline : exit_code::refused;
  auto x = nlohmann::json::parse(body, nullptr, false);
  auto text = [&](const char* name) {
    return x.is_object() && x.contains(name) && x[name].is_string()
               ? x[name].get<std::string>()
               : std::string();
  };
  auto error = text("error");
  if (error.empty()) { // no node's HTTP port, or something in between
    auto said = first_line(body);
    throw no_answer{{code,
                     where() + " answered with status " + std::to_string(status)
                         + (said.empty() ? "" : ": " + said),
                     "name the HTTP port of a node with --addr"},
                    status >= 500};
  }
  failure why{code, error + ": " + text("detail"), text("hint"), body};
  // It has not begun what was asked for.
  if (error == "stopping" || (x.contains("has_map") && x["has_map"] == false))
    throw no_answer{why};
  throw why;
}

template <class Ask>
void client::ask_in_turn(milliseconds timeout, effect changes, Ask ask) {
  auto end = clock::now() + timeout;
  std::optional<no_answer> all;
  for (auto left = static_cast<int>(nodes_.size());; --left) {
    try {
      auto share = clock::now() + (end - clock::now()) / left;
      connect(share);
      wire_.stream().expires_at(share);
      return ask(end);
    } catch (const no_answer& x) {
      pass_over();
      if (!all) {
        all = x;
      } else {
        all->what += "; " + x.what;
        all->json.clear();
      }
      bool lost = x.sent && changes == effect::some;
      if (lost)
        all->hint = "it may have taken effect: check before you repeat it";
      if (lost || left == 1 || clock::now() >= end)
        throw *all;
    }
  }
}

void client::connect(clock::time_point until) {
  // A node or a proxy may have closed an idle connection.
  if (auto now = clock::now();
      now - std::exchange(used_at_, now) > std::chrono::seconds{10}
      && connected_)
    disconnect();
  if (connected_)
    return;
  auto unreachable = [&](const std::string& why) {
    return no_answer{{exit_code::unreachable,
                      "cannot reach a node at " + where() + ": " + why,
                      "start the node, or name another with --addr or "
                      "TROUPE_ADDR"}};
  };
  if (auto ec = wire_.dial(nodes_[at_], until))
    throw unreachable(ec.message());
  auto& socket = wire_.stream().socket();
  error_code ignored;
  socket.set_option(net::ip::tcp::no_delay(true), ignored);
  probe_silence(socket);
  if (nodes_[at_].tls)
    shake_hands();
  connected_ = true;
  answered_ = false;
  buffer_.reserve(
      64u << 10); // Beast reads no more than the buffer has room for
}

void client::shake_hands() {
  if (!context_)
    context_ = context_from_environment();
  auto session = tls::session_to_server(*context_, nodes_[at_].host);
  session_ = session.get();
  auto ec = wire_.shake_hands(std::move(session));
  if (!ec)
    return;
  auto why = wire_.stream().trouble();
  if (ec == beast::error::timeout)
    why = "does not complete the TLS handshake in time";
  else if (why.empty())
    why = "closes the connection in the TLS handshake";
  throw no_answer{
      {exit_code::unreachable, where() + ' ' + why, way_to_trust(*session_)}};
}

void client::send(beast_http::verb method, std::string_view target,
                  std::string_view body) {
  beast_http::request<beast_http::string_body> message(
      method, beast::string_view(target.data(), target.size()), 11);
  message.set(beast_http::field::host, where());
  message.set(beast_http::field::user_agent, "troupectl/" TROUPE_VERSION);
  if (!token_.empty())
    message.set(beast_http::field::authorization, "Bearer " + token_);
  if (!idempotency_key_.empty())
    message.set("Idempotency-Key", idempotency_key_);
  if (!body.empty())
    message.set(beast_http::field::content_type, "application/json");
  message.body() = body;
  message.prepare_payload();
  auto ec = wire_.run([&](auto done) {
    beast_http::async_write(wire_.stream(), message, done);
  });
  // A node that refuses may do so before it took everything: hear it first.
  if (ec == beast::error::timeout)
    throw lost(ec);
}

std::string client::request(beast_http::verb method, std::string_view target,
                            std::string_view body, milliseconds timeout,
                            effect changes) {
  std::string out;
  ask_in_turn(timeout, changes, [&](clock::time_point end) {
    // What is read is there at once; a command may need all of its time.
    if (method != beast_http::verb::get)
      wire_.stream().expires_at(end);
    send(method, target, body);
    beast_http::response_parser<beast_http::string_body> parser;
    parser.body_limit(boost::none);
    auto ec = wire_.run([&](auto done) {
      beast_http::async_read(wire_.stream(), buffer_, parser, done);
    });
    if (ec)
      throw lost(ec);
    answered_ = true;
    if (!parser.keep_alive())
      disconnect();
    auto status = parser.get().result_int();
    if (status >= 300)
      refuse(status, parser.get().body());
    out = std::move(parser.get().body());
  });
  return out;
}

std::string client::get(std::string_view target, milliseconds timeout) {
  return request(beast_http::verb::get, target, {}, timeout, effect::none);
}

std::string client::post(std::string_view target, std::string_view body,
                         milliseconds timeout, effect changes) {
  return request(beast_http::verb::post, target, body, timeout, changes);
}

std::optional<no_answer> client::follow(
    std::string_view target, milliseconds timeout, clock::time_point until,
    const std::function<bool(std::string_view)>& on_line, bool any_node) {
  std::optional<beast_http::response_parser<beast_http::buffer_body>> answer;
  std::string text;
  std::array<char, 16 * 1024> part;
  auto read_part = [&] {
    auto& body = answer->get().body();
    body.data = part.data();
    body.size = part.size();
    body.more = true;
    auto ec = wire_.run([&](auto done) {
      beast_http::async_read_some(wire_.stream(), buffer_, *answer, done);
    });
    if (ec == beast_http::error::need_buffer)
      ec = {};
    if (!ec)
      text.append(part.data(), part.size() - body.size);
    return ec;
  };
  ask_in_turn(timeout, effect::none, [&](clock::time_point) {
    text.clear();
    send(beast_http::verb::get, target, {});
    answer.emplace();
    answer->body_limit(~std::uint64_t{0}); // none is 0 for a known length
    auto ec = wire_.run([&](auto done) {
      beast_http::async_read_header(wire_.stream(), buffer_, *answer, done);
    });
    if (ec)
      throw lost(ec);
    answered_ = true;
    auto status = answer->get().result_int();
    if (status < 300)
      return;
    while (!ec && !answer->is_done())
      ec = read_part();
    if (ec || !answer->keep_alive())
      disconnect();
    refuse(status, text);
  });
  // A node that is cut off sends heartbeats too, so only lines count.
  for (auto last_line = clock::now(); !answer->is_done();) {
    if (any_node && nodes_.size() > 1)
      wire_.stream().expires_at(std::min(until, last_line + timeout));
    else if (until == clock::time_point::max())
      wire_.stream().expires_never();
    else
      wire_.stream().expires_at(until);
    if (auto ec = read_part()) {
      disconnect();
      return lost(ec);
    }
    for (auto end = text.find('\n'); end != text.npos; end = text.find('\n')) {
      auto line = text.substr(0, end);
      text.erase(0, end + 1);
      line.erase(0, line.find_first_not_of(' '));
      last_line = clock::now();
      if (!line.empty() && !on_line(line)) {
        disconnect();
        return {};
      }
    }
  }
  if (!answer->keep_alive())
    disconnect();
  return {};
}

} // namespace troupe::ctl
