// Messages of core NATS that regions get.
#include <test/catch.hpp>

#include <csignal>
#include <fstream>

#include <test/chaos/harness/http_client.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/nats.hpp>

#include "post_office.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

caf::behavior
adder(stateful_partition<std::map<std::string, std::int64_t>>* self) {
  return {[=](const std::string& who, const test::Add& what) {
            if (what.by_how_much() < 0)
              throw std::runtime_error{"not that"};
            test::Total out;
            out.set_value(self->state[who] += what.by_how_much());
            return out;
          },
          [](const std::string&, const std::string& text) { return text; }};
}

/// "type error data" of the answer.
std::string ask(const test::post_office& by, const std::string& subject,
                const std::string& type, const std::string& data) {
  natsMsg* what = nullptr;
  natsMsg_Create(&what, subject.c_str(), nullptr, data.data(),
                 static_cast<int>(data.size()));
  natsMsgHeader_Set(what, "troupe-type", type.c_str());
  natsMsg* got = nullptr;
  auto became = natsConnection_RequestMsg(&got, by.line, what, 5000);
  natsMsg_Destroy(what);
  if (became != NATS_OK)
    return natsStatus_GetText(became);
  auto header = [&](const char* name) {
    const char* value = nullptr;
    return std::string{natsMsgHeader_Get(got, name, &value) == NATS_OK ? value
                                                                       : ""};
  };
  auto out =
      header("troupe-type") + ' ' + header("troupe-error") + ' '
      + std::string{natsMsg_GetData(got),
                    static_cast<std::size_t>(natsMsg_GetDataLength(got))};
  natsMsg_Destroy(got);
  return out;
}

} // namespace

TEST_CASE("queue: who publishes and waits gets the partition's answer",
          "[actor][nats]") {
  test::post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto sums =
      by.spawn_region("sum", adder, {.partitions = 8, .disposable = true});
  CHECK(nats.feed(by, sums, {}));
  REQUIRE_FALSE(nats.feed(by, sums, {.subject = "sum.{{key}}.add"}));
  REQUIRE_FALSE(by.start());
  test::Add add;
  add.set_by_how_much(3);
  auto type = troupe::type_name_of(add);
  auto bytes = add.SerializeAsString();
  test::Total total;
  auto answer = [&](std::int64_t value) {
    total.set_value(value);
    return troupe::type_name_of(total) + "  " + total.SerializeAsString();
  };
  REQUIRE(chaos::eventually(30s, [&] { // it subscribes soon
    return ask(office, "sum.first.add", type, bytes) == answer(3);
  }));
  CHECK(ask(office, "sum.alice.add", type, bytes) == answer(3));
  CHECK(ask(office, "sum.alice.add", type, bytes) == answer(6));
  CHECK(ask(office, "sum.bob.add", "", "hello") == "  hello");
  add.set_by_how_much(-1);
  CHECK(ask(office, "sum.alice.add", type, add.SerializeAsString())
            .find("handler_failed")
        != std::string::npos);
  CHECK(ask(office, "sum.alice.add", "no.Such", "x").find("unknown_type")
        != std::string::npos);
  // Without a reply, and after the server was away.
  office.server.kill();
  office.start();
  add.set_by_how_much(10);
  REQUIRE(chaos::eventually(30s, [&] {
    return ask(office, "sum.carol.add", type, add.SerializeAsString())
           == answer(10);
  }));
  bytes = add.SerializeAsString();
  for (int i = 0; i < 1000; ++i)
    natsConnection_Publish(office.line, "sum.dora.add", bytes.data(),
                           static_cast<int>(bytes.size()));
  by.stop();
}

TEST_CASE("queue: a reader that was killed gets no share of the messages",
          "[actor][nats]") {
  test::post_office office;
  nats::client nats{{.servers = {office.url()}}};
  auto answers = [&] { return ask(office, "sum.a.add", "", "hi") == "  hi"; };
  node first{node_options{}}, second{node_options{}};
  for (auto* by : {&first, &second}) {
    auto sums =
        by->spawn_region("sum", adder, {.partitions = 8, .disposable = true});
    REQUIRE_FALSE(nats.feed(*by, sums, {.subject = "sum.{{key}}.add"}));
  }
  REQUIRE_FALSE(first.start());
  REQUIRE(chaos::eventually(30s, answers));
  first.stop(node::stop_kind::now);
  REQUIRE_FALSE(second.start());
  CHECK(chaos::eventually(30s, [&] {
    int n = 0;
    while (n < 100 && answers())
      ++n;
    return n == 100;
  }));
}

TEST_CASE(
    "queue: an empty header hides no other, and an answer may be too large",
    "[actor][nats]") {
  test::post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto echo = by.spawn_region("echo", [](partition*) -> caf::behavior {
    return {[](const std::string& key, const std::string& text) {
              return text == "much" ? std::string(2 << 20, 'x') : key + '.';
            },
            [](const std::string& key, const test::Add&) { return key + '+'; }};
  });
  REQUIRE_FALSE(nats.feed(by, echo, {.subject = "echo"}));
  REQUIRE_FALSE(by.start());
  REQUIRE(chaos::eventually(30s, [&] {
    return ask(office, "echo", "x", "").find("unknown_type")
           != std::string::npos;
  }));
  boost::asio::ip::tcp::iostream line{office.host, office.port};
  line.expires_after(60s);
  line << "CONNECT {\"headers\":true,\"verbose\":false}\r\nSUB back 1\r\n";
  // The first line of the answer that is neither NATS' nor empty.
  auto answer = [&](const std::string& headers, const std::string& data = "") {
    auto head = "NATS/1.0\r\n" + headers + "\r\n";
    line << "HPUB echo back " << head.size() << ' ' << head.size() + data.size()
         << "\r\n"
         << head << data << "\r\n"
         << std::flush;
    std::string text;
    while (std::getline(line, text, '\r') && line.ignore()
           && (text.empty() || std::isupper(text[0]))) {
    }
    return text;
  };
  std::string key = "troupe-key: alice\r\n", empty = "tracestate: \r\n";
  auto type = "Troupe-Type: " + troupe::type_name_of(test::Add{}) + "\r\n";
  CHECK(answer(key) == "alice.");
  CHECK(answer(empty + key) == "alice.");
  CHECK(answer(key + empty) == "alice.");
  CHECK(answer(key + empty + type) == "alice+");
  CHECK(answer("troupe-type: \r\n" + key) == "alice.");
  CHECK(answer("troupe-key: \r\n" + type) == "+");
  auto json = key + type + "content-type: application/json\r\n";
  CHECK(answer(json, R"({"by_how_much": 1})") == "alice+");
  CHECK(answer(json) == "alice+");
  SECTION("text that is no JSON of it, but would be a field of protobuf") {
    CHECK(answer(json, "123456789") == "troupe-error: malformed_message");
  }
  SECTION("a large answer") {
    CHECK(answer(key, "much") == "troupe-error: message_too_large");
  }
}

TEST_CASE("queue: health names a subject that is not allowed, until it is",
          "[actor][nats]") {
  auto config = [](const std::string& denied) {
    return "authorization { users = [{user: all, password: x}, {user: some, "
           "password: x, permissions: {subscribe: {deny: [\""
           + denied + "\"]}}}] }\nno_auth_user: all\n";
  };
  test::post_office office{config("sum.>")};
  auto allow_all_but = [&](const std::string& denied) {
    std::ofstream{office.data.path() + "/config"} << "max_connections: 1000\n"
                                                  << config(denied);
    office.server.signal(SIGHUP);
  };
  auto url = office.url().insert(std::size("nats://") - 1, "some:x@");
  nats::client nats{{.servers = {url}}};
  node_options options;
  options.http = "127.0.0.1:0";
  node by{options};
  auto sums =
      by.spawn_region("sum", adder, {.partitions = 8, .disposable = true});
  REQUIRE_FALSE(nats.feed(by, sums, {.subject = "sum.{{key}}.add"}));
  REQUIRE_FALSE(by.start());
  chaos::http_client asked{by.http_address()};
  auto is_named = [&] {
    return asked.get("/v1/health").text.find("to subscribe to 'sum.*.add'")
           != std::string::npos;
  };
  CHECK(chaos::eventually(30s, is_named));
  allow_all_but("other");
  CHECK(chaos::eventually(
      30s, [&] { return ask(office, "sum.a.add", "", "hi") == "  hi"; }));
  CHECK(chaos::eventually(30s, [&] { return !is_named(); }));
  allow_all_but("sum.>"); // while it runs
  CHECK(chaos::eventually(30s, is_named));
}
