#include <test/catch.hpp>
#include <test/unit/http/fake_backend.hpp>
#include <test/unit/http/raw_client.hpp>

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
  auto& context = core->context();
  tcp::acceptor acceptor(context, {boost::asio::ip::address_v4::loopback(), 0});
  std::optional<raw_client> client{acceptor.local_endpoint().port()};
  auto stream = std::make_shared<troupe::http::stream>(acceptor.accept());
  std::weak_ptr<troupe::http::stream> seen = stream;

  bool left = false;
  auto writer = std::make_shared<event_writer>(
      core, std::move(stream), event_stream{}, [] { return true; },
      [&](bool) { left = true; });
  writer->start(11, true);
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
