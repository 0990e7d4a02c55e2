// Programs depend on the exact responses of released routes. responses.txt has
// one line for a request, and the next for its response.
// TROUPE_TEST_REWRITE=1 replaces the responses with the current ones.
#include <test/unit/http/server_fixture.hpp>

#include <fstream>

#include <google/protobuf/text_format.h>

#include <troupe/proto/entity.pb.h>
#include <troupe/proto/feed.pb.h>
#include <troupe/runtime/http/api/api.hpp>

using namespace troupe::http;

namespace {

template <class Message>
Message from_text(const std::string& text) {
  Message out;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &out));
  return out;
}

template <class Message>
send_reply reply_with(const std::string& text) {
  send_reply out;
  out.node = "n2";
  out.payload = from_text<Message>(text).SerializeAsString();
  return out;
}

/// Also has a value for each optional field.
struct varied_backend : fake_backend {
  std::uint64_t time_ms() override { return 1'000'000; }

  std::vector<node_row> nodes() override {
    auto out = fake_backend::nodes();
    out[2].failed_starts = {{"counter", 2, "a \"bad\"\n\xff <é>"}};
    out[2].member = member_kind::learner;
    out[2].weight = 0.25;
    return out;
  }

  std::optional<region_view> region(std::string_view name) override {
    auto out = fake_backend::region(name);
    if (name != "counter")
      return out;
    out->settings.grows_to = 0;
    out->settings.wants = {{"1-2", "gpu=a"}};
    out->other_keys = {"n3"};
    out->growing = {4, 8};
    auto& p = out->partitions[1] = {1, "", {}, {}, "n3", 7, true};
    std::tie(p.suspended, p.blocked, p.failure, p.state_on, p.learner, p.wants,
             p.unmet) = std::tuple{"s", "b", "f", "n1", "n2", "gpu=a", "u"};
    p.replicas = {"n1", "n4"};
    p.replicas_left = {"n4"};
    p.parked = true;
    return out;
  }

  void send(send_request request, callback<send_reply> done) override {
    if (request.region == "counter")
      return fake_backend::send(request, done);
    if (++feed_requests == 1)
      return done(api_error{api_errc::deadline, "late"});
    done(reply_with<troupe::proto::FeedStatus>(
        "position: 5 lag: 6 last: 11 behind: 1 failing {partition: 2 number: 7 "
        "tries: 3 why: 'no'}"));
  }

  void control_entity(send_request request,
                      callback<send_reply> done) override {
    if (troupe::proto::ScanEntities scan;
        scan.ParseFromString(request.payload) && scan.has_pending())
      return done(reply_with<troupe::proto::EntityPage>(
          R"(next: '4.2' pending {
        groups {kind: 1 type: 'x.Y' count: 2 bytes: 3 oldest_ms: 4}
        largest {kind: 3 key: 'a' count: 1} pauses {)"
          + scan.pending().filter().ShortDebugString() + "}}"));
    if (request.type == "troupe.proto.ScanEntities")
      return done(reply_with<troupe::proto::EntityPage>("keys: ['a', 'b']"));
    done(reply_with<troupe::proto::EntityDetails>(R"(
      stored: true parked_count: 2 attempts: 1 error: 'e'
      waiting_count: 3 unsent_count: 4 effect_count: 5
      state {type: 'troupe.proto.FeedStatus' payload: '\n\001<'}
      maps {name: 'm' type: 'x.Y' number: 3} timers {type: 'x.Y' due_ms: 9}
      effects {name: '1-2'} parked {number: 1} parked {number: 2 name: 't'})"));
  }

  void activity(const troupe::proto::ActivityQuery&, std::chrono::milliseconds,
                std::function<void(activity_by_node)> done) override {
    auto one = from_text<troupe::proto::NodeActivity>(R"(
      cpu: 0.12345 memory_bytes: 1 memory_limit_bytes: 2 disk_free_bytes: 3
      disk_bytes: 4 steps {calls_per_second: 1.1 request_counts: [1, 2, 3]
      request_seconds: [5e-7, 6e-6, 3e-5]}
      steps {} regions {region: 'r' calls_per_second: 2 errors_per_second: 1
      late_timers: 1 outbox_messages: 2 parked_messages: 3})");
    done({{"n1", one}, {"n2", one}});
  }

  int feed_requests = 0;
};

std::string response_to(const std::string& line, api& routes) {
  api_request request;
  std::istringstream words{line};
  std::getline(words >> request.method >> request.target >> std::ws,
               request.body);
  std::string out;
  routes.handle(request, [&](api_reply reply) {
    auto* render = std::get_if<deferred_answer>(&reply);
    auto answer = render ? (*render)() : std::get<api_answer>(reply);
    out = std::to_string(answer.status) + ' ' + answer.body;
  });
  return out;
}

} // namespace

TEST_CASE("http: the responses are the recorded ones", "[unit][http]") {
  std::string path = TROUPE_SOURCES_PATH "/test/unit/http/responses.txt";
  varied_backend backend;
  backend.fed = true;
  api routes{backend};
  std::ifstream file{path};
  std::string current;
  for (std::string request, recorded;
       std::getline(std::getline(file, request), recorded);) {
    auto response = response_to(request, routes);
    current += request + '\n' + response;
    INFO(request);
    CHECK(response == recorded + '\n');
  }
  REQUIRE_FALSE(current.empty());
  if (std::getenv("TROUPE_TEST_REWRITE"))
    std::ofstream{path} << current;
}
