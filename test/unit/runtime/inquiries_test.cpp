#include <test/catch.hpp>

#include <future>
#include <utility>

#include <troupe/cluster/link/types.hpp>
#include <troupe/proto/health.pb.h>
#include <troupe/runtime/node/telemetry/inquiries.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr node_id first{1}, second{2}, third{3};
constexpr std::chrono::milliseconds never = 1h;

/// A node that asks two others, for which the test answers.
struct asker {
  asker() {
    for (auto id : {second, third})
      self.connected(id);
  }

  std::future<inquiries::findings> ask(std::chrono::milliseconds within) {
    auto out = std::make_shared<std::promise<inquiries::findings>>();
    self.ask({first, second, third}, within,
             [out](auto found) { out->set_value(std::move(found)); });
    return out->get_future();
  }

  void hears(node_id from, std::uint64_t number, const std::string& what) {
    proto::Findings x;
    x.set_number(number);
    x.add_problems()->set_what(what);
    self.receive(from, frame_kind::findings, x.SerializeAsString());
  }

  std::vector<node_id> asked;
  inquiries self{[] { return inquiries::problems{}; },
                 [this](node_id to, frame_kind, std::string_view) {
                   asked.push_back(to);
                 }};
};

std::string said(const inquiries::findings& all, node_id by) {
  const auto& one = all.at(by);
  return one ? one->at(0).what : "nothing";
}

} // namespace

TEST_CASE("inquiries: all that another node finds arrives as it is",
          "[unit][runtime]") {
  std::string bytes{"a\0\xff\n", 4};
  std::optional<inquiries> here;
  inquiries there{[&] {
                    return inquiries::problems{{true, bytes, "step"},
                                               {false, "two", "", true}};
                  },
                  [&](node_id, frame_kind kind, auto x) {
                    here->receive(second, kind, x);
                  }};
  here.emplace(
      [] { return inquiries::problems{}; },
      [&](node_id, frame_kind kind, auto x) { there.receive(first, kind, x); });
  here->connected(second);
  std::promise<inquiries::findings> done;
  here->ask({second}, never, [&](auto x) { done.set_value(std::move(x)); });
  auto all = done.get_future().get().at(second).value_or(inquiries::problems{});
  here->stop();
  REQUIRE(all.size() == 2);
  CHECK(all[0].what == bytes);
  CHECK(all[0].step == "step");
  CHECK((all[0].urgent && !all[0].remark));
  CHECK((!all[1].urgent && all[1].remark));
}

TEST_CASE("inquiries: the text that older nodes read quotes no data",
          "[unit][runtime]") {
  std::promise<std::string> sent;
  inquiries there{
      [] {
        return inquiries::problems{{.what = "of key 'a'", .quote = "key 'a'"}};
      },
      [&](node_id, frame_kind, auto x) { sent.set_value(std::string{x}); }};
  there.receive(first, frame_kind::inquiry, "");
  proto::Findings answer;
  REQUIRE(answer.ParseFromString(sent.get_future().get()));
  CHECK(answer.problems(0).what()
        == std::string{"of "} + management::hidden_text);
}

TEST_CASE(
    "inquiries: an answer serves those who asked before, and no later one",
    "[unit][runtime]") {
  asker x;
  auto one = x.ask(never);
  auto two = x.ask(never);
  auto three = x.ask(never);
  x.hears(second, 2, "old");
  x.hears(third, 3, "other");
  CHECK(said(one.get(), second) == "old");
  CHECK(said(two.get(), second) == "old");
  x.hears(second, 3, "new");
  auto found = three.get();
  CHECK(said(found, second) == "new");
  CHECK(said(found, third) == "other");
}

TEST_CASE("inquiries: nobody waits for ever for a node that says nothing",
          "[unit][runtime]") {
  asker x;
  auto why = GENERATE(as<std::string>{}, "time", "link", "stop");
  auto waits = x.ask(why == "time" ? 1ms : never);
  x.self.receive(second, frame_kind::findings, "\xff no message");
  if (why == "link") {
    x.self.disconnected(second);
    x.self.disconnected(third);
  }
  if (why == "stop")
    x.self.stop();
  auto found = waits.get();
  CHECK(found.size() == 2);
  CHECK(said(found, second) == "nothing");
}

TEST_CASE("inquiries: a node without a link is not asked", "[unit][runtime]") {
  asker x;
  x.self.disconnected(second);
  x.self.disconnected(third);
  auto found = x.ask(never).get();
  CHECK(x.asked.empty());
  CHECK(found.empty());
}

TEST_CASE(
    "inquiries: a report of activity does not pass for a clean bill of health",
    "[unit][runtime]") {
  asker x;
  auto health = x.ask(never);
  std::promise<inquiries::activities> done;
  x.self.ask_activity({}, never, [&](auto all) { done.set_value(all); });
  proto::Findings report;
  report.set_number(2);
  report.mutable_activity()->set_memory_bytes(7);
  x.self.receive(second, frame_kind::findings, report.SerializeAsString());
  x.hears(third, 2, "an earlier release");
  auto activities = done.get_future().get();
  CHECK(activities.size() == 1);
  CHECK(activities[second].memory_bytes() == 7);
  x.hears(second, 1, "a problem");
  CHECK(said(health.get(), second) == "a problem");
  x.self.stop();
}
