// Streams of a real server that regions get.
#include <test/catch.hpp>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <mutex>

#include <google/protobuf/wrappers.pb.h>

#include <troupe/nats.hpp>

#include "post_office.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// What was done, by key.
struct book {
  std::mutex mutex;
  std::map<std::string, std::vector<int>> all;

  std::size_t size() {
    std::lock_guard guard{mutex};
    std::size_t out = 0;
    for (auto& [key, numbers] : all)
      out += numbers.size();
    return out;
  }
};

class clerk final : public partition {
public:
  clerk(caf::actor_config& cfg, partition_context context, book& in)
      : partition(cfg, context), in_(in) {}

  caf::behavior make_behavior() override {
    return {[this](const std::string& key, const std::string& text) {
      if (text == "bad")
        throw std::runtime_error{"nobody can read that"};
      std::lock_guard guard{in_.mutex};
      in_.all[key].push_back(std::stoi(text));
    }};
  }

private:
  book& in_;
};

struct gate {
  static constexpr auto name = "gate";
  using api = messages<void(google::protobuf::BoolValue)>;
};

struct gate_actor : typed_partition<gate> {
  gate_actor(caf::actor_config& cfg, partition_context context,
             std::atomic<int>* count)
      : typed_partition(cfg, std::move(context)), calls(count) {}

  reply<void> on(const std::string& key, const google::protobuf::BoolValue&) {
    ++*calls;
    return key == "bad" ? reject{"not you"} : reply<void>{};
  }

  std::atomic<int>* calls;
};

std::uint64_t messages_in(const test::post_office& of, const char* stream) {
  jsStreamInfo* found = nullptr;
  if (js_GetStreamInfo(&found, of.streams, stream, nullptr, nullptr) != NATS_OK)
    return ~0ull;
  auto out = found->State.Msgs;
  jsStreamInfo_Destroy(found);
  return out;
}

/// A node, not started yet, that sends `each` messages to `out.KEY` for one of
/// `in.KEY`.
struct copier {
  copier(const region_options& options, int each, bool by_timer = false) {
    office.add_stream("IN", "in.>");
    auto copy = [this, each, by_timer](partition* self) -> caf::behavior {
      return {[=, this](const std::string& key, const std::string& text) {
        for (int i = 0; i < each; ++i)
          if (by_timer)
            self->delayed_send(out, 1ms, key, text);
          else
            self->send(out, key, text);
        ++handled;
      }};
    };
    REQUIRE_FALSE(nats.feed(by, by.spawn_region("copy", copy, options),
                            {.stream = "IN", .subject = "in.{{key}}"}));
  }

  void publish(const std::string& key) const {
    REQUIRE(js_Publish(nullptr, office.streams, ("in." + key).c_str(), "x", 1,
                       nullptr, nullptr)
            == NATS_OK);
  }

  test::post_office office;
  std::atomic<int> handled{0};
  nats::client nats{{.servers = {office.url()}}};
  node by{[this] {
    node_options options;
    options.data = office.data.path() + "/node";
    return options;
  }()};
  caf::actor out =
      *nats.outlet(by, {.subject = "out.{{key}}", .patience = 10min});
};

} // namespace

TEST_CASE("feed: a work queue is empty once all is done, each once and in "
          "order, and what fails is set aside",
          "[actor][nats]") {
  test::post_office office;
  office.add_stream("WORK", "work.>", js_WorkQueuePolicy);
  office.add_stream("FAILED", "failed.>", js_LimitsPolicy);
  auto publish = [&](const std::string& key, const std::string& text) {
    REQUIRE(chaos::eventually(30s, [&] {
      return js_Publish(nullptr, office.streams, ("work." + key).c_str(),
                        text.data(), static_cast<int>(text.size()), nullptr,
                        nullptr)
             == NATS_OK;
    }));
  };
  constexpr int each = 100;
  int next = 0;
  auto publish_some = [&] {
    for (int i = 0; i < each; ++i, ++next)
      publish("k" + std::to_string(next % 5), std::to_string(next));
  };
  publish_some();
  publish("k1", "bad");

  book done;
  auto work = [&](const std::function<void()>& meanwhile) {
    nats::client nats{{.servers = {office.url()}}};
    node_options options;
    options.data = office.data.path() + "/node";
    node by{options};
    auto jobs =
        by.spawn_region<clerk>("job", {.partitions = 8}, std::ref(done));
    nats::feed_options what{.stream = "WORK",
                            .subject = "work.{{key}}",
                            .tries = 2,
                            .failed = "work.failed"};
    CHECK(nats.feed(by, jobs, what)); // it would come back
    what.failed = "failed.*";
    CHECK(nats.feed(by, jobs, what));
    what.failed = "failed.work";
    REQUIRE_FALSE(nats.feed(by, jobs, what));
    REQUIRE_FALSE(by.start());
    meanwhile();
    by.stop(node::stop_kind::restart); // what partitions did is kept
  };
  work([&] {
    REQUIRE(chaos::eventually(30s, [&] { return done.size() == each; }));
    publish_some();
  });
  work([&] { // goes on with what the first one has left
    office.server.kill();
    office.start();
    publish_some();
    CHECK(chaos::eventually(30s,
                            [&] { return messages_in(office, "WORK") == 0; }));
  });
  for (auto& [key, numbers] : done.all) {
    CAPTURE(key);
    CHECK(numbers.size() == 3 * each / 5);
    CHECK(std::is_sorted(numbers.begin(), numbers.end()));
  }

  natsMsg* failed = nullptr;
  REQUIRE(js_GetMsg(&failed, office.streams, "FAILED", 1, nullptr, nullptr)
          == NATS_OK);
  auto header = [&](const char* name) {
    const char* value = "";
    natsMsgHeader_Get(failed, name, &value);
    return std::string{value};
  };
  CHECK(std::string{natsMsg_GetSubject(failed)} == "failed.work");
  CHECK(header("troupe-subject") == "work.k1");
  CHECK(header("troupe-error").find("nobody can read that")
        != std::string::npos);
  CHECK(messages_in(office, "FAILED") == 1);
  natsMsg_Destroy(failed);
}

TEST_CASE("feed: a rejected message is set aside at once", "[actor][nats]") {
  test::post_office office;
  office.add_stream("IN", "in.>");
  office.add_stream("FAILED", "failed.>");
  for (auto subject : {"in.bad", "in.good"})
    REQUIRE(
        js_Publish(nullptr, office.streams, subject, "", 0, nullptr, nullptr)
        == NATS_OK);
  std::atomic<int> calls{0};
  nats::client nats{{.servers = {office.url()}}};
  node_options options;
  options.temporary_data = true;
  node by{options};
  auto gates = by.spawn_region<gate_actor>(
      {.partitions = 1,
       .durability = GENERATE(durability::none, durability::replicated)},
      &calls);
  REQUIRE_FALSE(nats.feed(by, gates,
                          {.stream = "IN",
                           .subject = "in.{{key}}",
                           .type = "google.protobuf.BoolValue",
                           .failed = "failed.in"}));
  REQUIRE_FALSE(by.start());
  CHECK(chaos::eventually(
      30s, [&] { return messages_in(office, "FAILED") == 1 && calls >= 2; }));
  by.stop();
  CHECK(calls == 2);
}

TEST_CASE("feed: a backlog waits for an outlet, which loses none of its output",
          "[actor][nats]") {
  constexpr int messages = 300;
  constexpr int each = 40;
  auto [partitions, kept] =
      GENERATE(std::pair{2u, durability::none},
               std::pair{256u, durability::none}, // one each is too much
               std::pair{256u, durability::replicated});
  CAPTURE(partitions);
  copier x{{.partitions = partitions, .durability = kept}, each};
  for (int i = 0; i < messages; ++i)
    x.publish(std::to_string(i));
  REQUIRE_FALSE(x.by.start());
  auto enough = partitions == 2 ? 2000 : 6000; // wait in the outlet
  REQUIRE(chaos::eventually(60s, [&] { return x.handled * each > enough; }));
  caf::anon_send(x.out, std::string{"other"}, std::string{"has room too"});
  if (kept == durability::none)
    CHECK(x.handled <= 2000 / each + static_cast<int>(partitions));
  x.office.add_stream("OUT", "out.>");
  CHECK(chaos::eventually(60s, [&] {
    return messages_in(x.office, "OUT") == messages * each + 1;
  }));
  CHECK(x.handled == messages);
  x.by.stop();
}

TEST_CASE(
    "feed: an outlet that is crowded with what no stream takes slows only "
    "those who add to that",
    "[actor][nats]") {
  auto by_timer = GENERATE(false, true);
  copier x{{.partitions = 1}, 1, by_timer};
  x.office.add_stream("OUT", "out.good");
  REQUIRE_FALSE(x.by.start());
  for (int i = 0; i < 4000; ++i)
    caf::anon_send(x.out, std::string{"bad"}, std::string{"x"});
  x.publish("good");
  int published = 1;
  REQUIRE(chaos::eventually(60s, [&] { return x.handled == 1; }));
  if (by_timer) { // what it sends finds no room: it ceases to take messages
    CHECK(chaos::eventually(60s, [&] {
      x.publish("good");
      ++published;
      return !chaos::eventually(1s, [&] { return x.handled == published; });
    }));
  } else {
    for (; published < 5; ++published)
      x.publish("good");
    CHECK(chaos::eventually(60s,
                            [&] { return messages_in(x.office, "OUT") == 5; }));
  }
  x.office.add_stream("BAD", "out.bad");
  CHECK(chaos::eventually(60s, [&] { return x.handled == published; }));
  x.by.stop();
}
