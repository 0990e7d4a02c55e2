// A stream for a region of a node as it is, and what people see of it.
#include <test/catch.hpp>

#include <nlohmann/json.hpp>

#include <troupe/actors/feed/feed_reader.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/cluster/map/reader_region.hpp>

#include "directory.hpp"
#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;
using nlohmann::json;

namespace {

constexpr std::uint64_t last = 5;

/// Five messages in a stream that nothing is added to; the third has the key
/// "bad".
class short_stream final : public stream_reading {
public:
  short_stream(caf::actor_system& sys, std::shared_ptr<stream_listener> to)
      : sys_(sys), to_(std::move(to)) {
    to_->found({1, 1, last, {}});
  }
  void read(const feed::beginning& from) override { next_ = from.number; }
  void ask(std::size_t, std::size_t) override {
    std::vector<feed::item> out;
    for (; next_ <= last; ++next_) {
      std::string key = next_ == 3 ? "bad" : "good";
      auto size = static_cast<std::uint32_t>(key.size());
      feed::item one{next_, static_cast<feed::stamp>(next_), 0, size, key};
      auto what = caf::make_message(static_cast<int>(next_));
      REQUIRE_FALSE(encode_payload(sys_, what.content(), 0, one.bytes));
      out.push_back(std::move(one));
    }
    if (!out.empty())
      to_->came(std::move(out), 0);
  }

private:
  caf::actor_system& sys_;
  std::shared_ptr<stream_listener> to_;
  std::uint64_t next_ = 1;
};

caf::behavior picky(partition*) {
  return {[](const std::string& key, int) {
    if (key == "bad")
      throw std::runtime_error{"no \"bad\" here"};
  }};
}

} // namespace

TEST_CASE("node: a message that holds up a stream is shown, and left out by "
          "command",
          "[actor][node]") {
  directory disk;
  auto options = with_http("a");
  options.data = disk / "a";
  node a{options};
  a.spawn_region("order", picky, {.partitions = 2});
  feed_setup setup;
  setup.region = "order";
  setup.settings.tries = 2;
  setup.from = {"ORDERS", [](caf::actor_system& sys, std::uint64_t,
                             std::shared_ptr<stream_listener> to) {
                  return std::make_unique<short_stream>(sys, std::move(to));
                }};
  a.spawn_region<feed_reader>(
      feed::reader_region{"order", "ORDERS"}.name(),
      {.partitions = 1, .durability = durability::replicated}, setup);
  REQUIRE_FALSE(a.start());

  auto feed = [&] {
    auto all = json::parse(ask_http(a, "GET", "/v1/feeds").body);
    REQUIRE(all["feeds"].size() == 1);
    return all["feeds"][0];
  };
  auto health = [&] { return ask_http(a, "GET", "/v1/health").body; };
  auto says = [&](const std::string& line) {
    auto all = ask_http(a, "GET", "/metrics").body;
    return all.find("troupe_feed_" + line + '\n') != all.npos;
  };
  const std::string who = R"({region="order",stream="ORDERS"} )";
  REQUIRE(eventually([&] { return says("held" + who + '1'); }));
  auto now = feed();
  CHECK(now["region"] == "order");
  CHECK(now["stream"] == "ORDERS");
  CHECK(now["state"] == "reading");
  CHECK(now["reader"] == "a");
  CHECK(now["position"] == 2);
  CHECK(now["oldest_s"] > 1e9); // since 1970
  REQUIRE(now["failing"].size() == 1);
  CHECK(now["failing"][0]["number"] == 3);
  CHECK(now["failing"][0]["tries"] >= 2);
  CHECK(now["failing"][0]["why"].get<std::string>().find("no \"bad\" here")
        != std::string::npos);
  CHECK(says("reading" + who + '1'));
  std::string step = "troupectl feed skip order ORDERS 3";
  CHECK(health().find(step) != std::string::npos);
  {
    auto elsewhere = with_http("b");
    elsewhere.data = disk / "b";
    elsewhere.join = {a.address()};
    node b{elsewhere};
    REQUIRE_FALSE(b.start());
    CHECK(eventually([&] {
      return ask_http(b, "GET", "/v1/health").body.find(step)
             != std::string::npos;
    }));
    b.stop();
  }

  auto post = [&](const std::string& what) {
    return ask_http(a, "POST", "/v1/feeds/order/" + what);
  };
  auto wrong = post("ORDERS/skip?number=2");
  CHECK(wrong.status == "409");
  CHECK(wrong.body.find("failing messages: 3") != std::string::npos);
  CHECK(post("ORDERS/skip").status == "400");
  CHECK(post("OTHERS/skip?number=3").status == "404");
  CHECK(post("ORDERS/retry?number=3").status == "200");
  CHECK(post("ORDERS/skip?number=3").status == "200");
  CHECK(eventually([&] { return feed()["position"] == last; }));
  CHECK(feed()["failing"].empty());
  CHECK(feed()["oldest_s"].is_null());
  CHECK(eventually([&] { return says("held" + who + '0'); }));
  CHECK(eventually([&] {
    return says(
        R"(messages_total{region="order",stream="ORDERS",result="done"} 4)");
  }));
  CHECK(health().find("ORDERS") == std::string::npos);
}
