#include <test/catch.hpp>
#include <test/unit/http/fake_backend.hpp>
#include <test/unit/http/raw_client.hpp>
#include <test/unit/http/server_fixture.hpp>

#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include <troupe/runtime/http/server/event_writer.hpp>

using namespace troupe::http;
using boost::asio::ip::tcp;

TEST_CASE("http: a write that is under way keeps the stream of a follower that "
          "left",
          "[unit][http]") {
  fake_backend backend;
  for (std::uint64_t i = 1; i <= 100; ++i) {
    event_row x;
    x.seq = i;
    x.detail = std::string(256 * 1024, 'x'); // more than the sockets hold
    backend.cluster_events.append(std::move(x));
  }
  auto core =
      std::make_shared<server_core>(http_settings{}, backend, backend.metrics);
  auto& context = core->contexts().front().io;
  tcp::acceptor acceptor(context, {boost::asio::ip::address_v4::loopback(), 0});
  std::optional<raw_client> client{acceptor.local_endpoint().port()};
  auto stream = std::make_shared<troupe::http::stream>(acceptor.accept());
  std::weak_ptr<troupe::http::stream> seen = stream;

  bool left = false;
  auto writer = write_events({core,
                              std::move(stream),
                              {},
                              [&] { return core->api().identify({}); },
                              [&](bool) { left = true; }},
                             event_stream{}, 11, true);
  context.poll();
  client.reset(); // with bytes unread, so the connection is reset
  while (!left)
    context.run_one();
  writer.reset();
  REQUIRE_FALSE(seen.expired());
  seen.lock()->close();
  context.run();
  CHECK(seen.expired());
}

TEST_CASE("http: each line of an idle event stream is an object",
          "[unit][http]") {
  http_settings settings;
  settings.stream_heartbeat = std::chrono::milliseconds{10};
  server_fixture f{settings};
  if (common_keys())
    return; // this reader has no TLS
  boost::asio::io_context context;
  tcp::socket reader{context};
  reader.connect({boost::asio::ip::address_v4::loopback(), f.port});
  boost::asio::write(
      reader, boost::asio::buffer(std::string_view{
                  "GET /v1/events HTTP/1.0\r\nHost: localhost\r\n\r\n"}));
  std::string text;
  boost::asio::read_until(reader, boost::asio::dynamic_buffer(text),
                          "\r\n\r\n  ");
  CHECK_THAT(text, Catch::Contains("X-Accel-Buffering: no"));
  reader.shutdown(tcp::socket::shutdown_send);
  boost::system::error_code end;
  boost::asio::read(reader, boost::asio::dynamic_buffer(text), end);
  CHECK(plain_json::parse(text.substr(text.find("\r\n\r\n"))).at("event")
        == "end");
}
