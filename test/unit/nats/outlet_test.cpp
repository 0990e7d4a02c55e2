// Outlets and a real server.
#include <test/catch.hpp>

#include <algorithm>
#include <atomic>
#include <fstream>

#include <unistd.h>

#include <caf/scoped_actor.hpp>
#include <google/protobuf/descriptor.pb.h>
#include <spdlog/sinks/ringbuffer_sink.h>

#include <test/chaos/harness/http_client.hpp>
#include <test/chaos/harness/waiting.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/actors/error.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/nats.hpp>
#include <troupe/nats/connection.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/checks/outlet_tally.hpp>

#include "post_office.hpp"

using namespace troupe;
using test::post_office;
using namespace std::chrono_literals;

namespace {

/// The error's name; "stored".
template <class What>
std::string ask(node& by, caf::scoped_actor& self, const caf::actor& out,
                const std::string& key, const What& what) {
  std::string became;
  self->request(out, 10s, key, what)
      .receive([&] { became = "stored"; },
               [&](const caf::error& why) {
                 became = to_string(code_of(why));
                 UNSCOPED_INFO(by.system().render(why));
               });
  return became;
}

/// Sees what is published under a subject, and may answer in a stream's place.
class listener {
public:
  listener(const post_office& at, const char* subject) : line_(at.line) {
    REQUIRE(natsConnection_SubscribeSync(&all_, line_, subject) == NATS_OK);
    REQUIRE(natsConnection_Flush(line_) == NATS_OK);
  }
  ~listener() { natsSubscription_Destroy(all_); }

  /// The data of the next message.
  std::string next(const char* answer = nullptr) {
    natsMsg* got = nullptr;
    REQUIRE(natsSubscription_NextMsg(&got, all_, 20'000) == NATS_OK);
    std::string out = natsMsg_GetData(got);
    if (answer)
      natsConnection_PublishString(line_, natsMsg_GetReply(got), answer);
    natsMsg_Destroy(got);
    return out;
  }

private:
  natsConnection* line_;
  natsSubscription* all_ = nullptr;
};

} // namespace

TEST_CASE("outlet: what actors send is stored, or it is said why not",
          "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  CHECK_FALSE(nats.outlet(by, {.subject = "mail.*"}));
  auto out = nats.outlet(by, {.subject = "mail.{{key}}"});
  REQUIRE(out);
  caf::scoped_actor self{by.system()};
  CHECK(ask(by, self, *out, "eu.alice", std::string{"hello"}) == "stored");
  test::Add add;
  add.set_by_how_much(3);
  CHECK(ask(by, self, *out, "bob", add) == "stored");
  CHECK(office.letter(1) == "mail.eu.alice  hello");
  CHECK(office.letter(2)
        == "mail.bob " + troupe::type_name_of(add) + ' '
               + add.SerializeAsString());
  CHECK(ask(by, self, *out, "", add) == "malformed_message");
  CHECK(ask(by, self, *out, "bob", 7) == "malformed_message");
  CHECK(ask(by, self, *out, "bob", std::string(2000, 'x')) == "conflict");
  CHECK(ask(by, self, *out, "bob", std::string(2 << 20, 'x'))
        == "message_too_large");
  CHECK(ask(by, self, *out, std::string(5000, 'k'), add) == "key_too_long");
  auto nowhere =
      nats.outlet(by, {.subject = "nowhere.{{key}}", .patience = 300ms});
  CHECK(ask(by, self, *nowhere, "bob", add) == "outcome_unknown");
  auto json = nats.outlet(by, {.subject = "mail.json", .json = true});
  CHECK(ask(by, self, *json, "bob", add) == "stored");
  CHECK(office.letter(3)
        == "mail.json " + troupe::type_name_of(add)
               + " {\"by_how_much\":\"3\"}");
  for (auto* key : {" bob", "bob ", "troupe-type: bob"}) // none comes back so
    CHECK(ask(by, self, *json, key, add) == "malformed_message");
  google::protobuf::UninterpretedOption::NamePart unfinished;
  CHECK(ask(by, self, *out, "bob", unfinished) == "stored");
  CHECK(ask(by, self, *json, "bob", unfinished) == "malformed_message");
}

TEST_CASE("outlet: a withdrawn message is not sent again", "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "none.{{key}}", .patience = 24h});
  caf::scoped_actor self{by.system()};
  auto request =
      caf::make_mailbox_element(self->ctrl(), caf::make_message_id(), {},
                                std::string{"k"}, std::string{"x"});
  auto wanted = std::make_shared<int>();
  caf::actor_cast<outlet*>(*out)->send_committed(*request, "id", wanted);
  auto tally = outlet_tally::of(by, "none.{{key}}");
  REQUIRE(tally->waiting == 1);
  wanted.reset();
  CHECK(chaos::eventually(chaos::seconds{30},
                          [&] { return tally->waiting == 0; }));
}

TEST_CASE("outlet: who has asked for TLS gets no connection without",
          "[actor][nats]") {
  post_office office;
  auto url = office.url();
  nats::client nats{{.servers = {"tls" + url.substr(url.find(':'))}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "mail.{{key}}", .patience = 300ms});
  caf::scoped_actor self{by.system()};
  CHECK(ask(by, self, *out, "alice", std::string{"secret"}) == "expired");
  CHECK(office.letter(1).empty());
}

TEST_CASE("outlet: a sender hears how many messages no stream has taken",
          "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  CHECK_FALSE(nats.publisher({.subject = "mail.{{key}}", .patience = -1ms}));
  auto out = nats.publisher({.subject = "none.{{key}}", .patience = 300ms});
  REQUIRE(out);
  for (auto* key : {"alice", "bob", "carol"})
    CHECK(out->send(key, std::string{"hello"}) == errc::none);
  CHECK(out->flush(10s) == 3);
  CHECK(out->flush(10s) == 0);
}

TEST_CASE("outlet: a message that no stream takes uses up one place, however "
          "long it may wait",
          "[actor][nats]") {
  post_office office;
  office.add_stream("SOME", "some.*");
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "some.{{key}}",
                              .patience = std::chrono::milliseconds::max()});
  caf::scoped_actor self{by.system()};
  auto asked = self->request(*out, caf::infinite, std::string{"a@example.org"},
                             std::string{"two tokens"});
  for (int round = 0; round < 5; ++round) {
    for (int i = 0; i < 1000; ++i)
      self->send(*out, std::string{"bob"}, std::string{"x"});
    REQUIRE(ask(by, self, *out, "bob", std::string{"x"}) == "stored");
  }
  office.add_stream("MORE", "some.*.*");
  asked.receive([] {}, [](const caf::error& why) { FAIL(text_of(why)); });
}

TEST_CASE("outlet: the log names a subject that is not allowed",
          "[actor][nats]") {
  post_office office{R"(
    authorization { users = [{user: all, password: x},
      {user: some, password: x, permissions: {publish: {deny: ["mail.>"]}}}] }
    no_auth_user: all
  )"};
  auto lines = std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(100);
  logger().sinks().push_back(lines); // and stays: the library's threads do
  auto url = office.url().insert(std::size("nats://") - 1, "some:x@");
  nats::client nats{{.servers = {url}}};
  auto out = nats.publisher({.subject = "mail.{{key}}", .patience = 300ms});
  CHECK(chaos::eventually(chaos::seconds{30}, [&] {
    CHECK(out->send("alice", std::string{"hello"}) == errc::none);
    out->flush(10s);
    return std::ranges::any_of(lines->last_formatted(), [](auto& line) {
      return line.find("Violation for Publish to \"mail.alice\"") != line.npos;
    });
  }));
}

TEST_CASE("outlet: while the server is away messages wait, in order",
          "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "mail.{{key}}"});
  caf::scoped_actor self{by.system()};
  int number = 0;
  auto send = [&](int n) {
    for (; n > 0; --n)
      self->send(*out, std::string{"alice"}, std::to_string(++number));
  };
  send(500);
  office.server.kill();
  send(1000);
  office.start();
  send(500);
  CHECK(ask(by, self, *out, "alice", std::string{"last"}) == "stored");
  for (int i = 1; i <= number; ++i)
    REQUIRE(office.letter(static_cast<std::uint64_t>(i))
            == "mail.alice  " + std::to_string(i));
  CHECK(office.letter(static_cast<std::uint64_t>(number) + 1)
        == "mail.alice  last");
  office.server.kill();
  send(4000);
  CHECK(ask(by, self, *out, "alice", std::string{"more"}) == "overloaded");
  office.start();
}

TEST_CASE("outlet: while the account's quota is used up messages wait",
          "[actor][nats]") {
  post_office office{"accounts: {A: {jetstream: {max_file: 5000},"
                     "users: [{user: a, password: a}]}}\nno_auth_user: a\n"};
  nats::client nats{{.servers = {office.url()}}};
  auto out = nats.publisher({.subject = "mail.{{key}}", .patience = 1h});
  REQUIRE(out);
  for (int i = 0; i < 8; ++i)
    REQUIRE(out->send("alice", std::string(800, 'x')) == errc::none);
  CHECK(out->flush(1s) > 0);
  CHECK(out->flush(100ms) > 0); // those that are lost count once
  CHECK(chaos::eventually(30s, [&] {
    js_PurgeStream(office.streams, "MAIL", nullptr, nullptr);
    return out->flush(100ms) == 0;
  }));
}

TEST_CASE("outlet: what a stream cannot take now holds up its own subject",
          "[actor][nats]") {
  post_office office;
  listener stream{office, "busy.alice"};
  nats::client nats{{.servers = {office.url()}}};
  auto out = nats.publisher({.subject = "busy.{{key}}", .patience = 1h});
  // No room; the first try is not through yet; too many requests.
  auto refusal = R"({"error":{"code":503,"description":"no","err_code":)"
                 + std::to_string(GENERATE(10077, 10158, 10167)) + "}}";
  constexpr auto stored = R"({"stream":"BUSY","seq":1})";
  REQUIRE(out->send("alice", std::string{"large"}) == errc::none);
  CHECK(stream.next(refusal.c_str()) == "large");
  CHECK(stream.next(refusal.c_str()) == "large");
  REQUIRE(out->send("alice", std::string{"small"}) == errc::none);
  listener others{office, "busy.bob"};
  REQUIRE(out->send("bob", std::string{"other"}) == errc::none);
  CHECK(others.next(stored) == "other");
  for (int i = 0; i < 3; ++i)
    REQUIRE(stream.next(refusal.c_str()) == "large");
  CHECK(stream.next(stored) == "large");
  CHECK(stream.next(stored) == "small");
  CHECK(out->flush(20s) == 0);
}

TEST_CASE("outlet: health and metrics say what waits, and what is lost",
          "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node_options options;
  options.name = "n1";
  options.http = "127.0.0.1:0";
  node by{options};
  auto out = nats.outlet(by, {.subject = "late.{{key}}", .patience = 10min});
  auto hasty = nats.outlet(by, {.subject = "never.{{key}}", .patience = 1s});
  REQUIRE_FALSE(by.start());
  chaos::http_client asked{by.http_address()};
  auto shows = [&](const std::string& path, const std::string& what,
                   bool is = true) {
    return chaos::eventually(30s, [&] {
      return (asked.get(path).text.find(what) != std::string::npos) == is;
    });
  };
  for (const auto& to : {*out, *out, *hasty})
    caf::anon_send(to, std::string{"alice"}, std::string{"x"});
  CHECK(shows("/v1/health",
              "2 messages wait in the outlet to 'late.{{key}}' on n1"));
  CHECK(shows("/v1/health", "no stream has such a subject"));
  CHECK(shows("/v1/health", "'never.{{key}}' on n1 lost a message"));
  CHECK(shows("/metrics", R"(outlet_waiting{subject="late.{{key}}"} 2)"));
  CHECK(shows("/metrics", R"(outlet_lost_total{subject="never.{{key}}"} 1)"));
  office.add_stream("LATE", "late.*");
  CHECK(shows("/metrics", R"(outlet_stored_total{subject="late.{{key}}"} 2)"));
  CHECK(shows("/v1/health", "messages wait", false));
}

TEST_CASE("outlet: patience ends for what was on its way when the server went",
          "[actor][nats]") {
  post_office office;
  listener stream{office, "busy.>"};
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "busy.{{key}}", .patience = 3s});
  caf::scoped_actor self{by.system()};
  auto asked = self->request(*out, 20s, std::string{"alice"}, std::string{"x"});
  CHECK(stream.next() == "x");
  office.server.kill();
  asked.receive([] { FAIL("it is called stored"); },
                [](const caf::error& why) {
                  CHECK(code_of(why) == errc::outcome_unknown);
                });
}

TEST_CASE("outlet: connections that were lost leave no threads behind",
          "[actor][nats]") {
  post_office office;
  nats::client nats{{.servers = {office.url()}}};
  node by{node_options{}};
  auto out = nats.outlet(by, {.subject = "mail.{{key}}"});
  caf::scoped_actor self{by.system()};
  auto stacks_after = [&](int losses) { // each has a page that guards it
    for (; losses > 0; --losses) {
      office.server.kill();
      office.start();
      REQUIRE(ask(by, self, *out, "alice", std::string{"x"}) == "stored");
    }
    int guards = 0;
    std::ifstream maps{"/proc/self/maps"};
    for (std::string line; std::getline(maps, line);) {
      std::size_t dash = 0;
      auto from = std::stoull(line, &dash, 16);
      guards += line.find(" ---p ") != std::string::npos
                && std::stoull(line.substr(dash + 1), nullptr, 16) - from
                       == static_cast<std::uint64_t>(::getpagesize());
    }
    return guards;
  };
  auto before = stacks_after(3);
  CHECK(stacks_after(12) < before + 8);
}

TEST_CASE("connection: a clock that is set back wakes who waits, and another "
          "one is made",
          "[actor][nats]") {
  post_office office;
  std::atomic<int> looks{0};
  std::atomic<int> hours{0};
  nats::connection line{{.servers = {office.url()}}, true, [&] {
                          ++looks;
                          return std::chrono::system_clock::now()
                                 + hours.load() * 1h;
                        }};
  auto set_to = [&](int lead) {
    hours = lead;
    auto seen = looks + 2;
    REQUIRE(chaos::eventually(30s, [&] { return looks >= seen; }));
  };
  REQUIRE(line.wait(10s).empty());
  auto* first = line.get();
  set_to(0);
  set_to(1);
  CHECK(line.is_up());
  natsSubscription* nothing = nullptr;
  REQUIRE(natsConnection_SubscribeSync(&nothing, first, "nothing") == NATS_OK);
  hours = 0;
  natsMsg* got = nullptr;
  CHECK(natsSubscription_NextMsg(&got, nothing, 60'000)
        == NATS_CONNECTION_CLOSED);
  natsSubscription_Destroy(nothing);
  CHECK(line.wait(10s).empty());
  CHECK(line.get() != first);
}
