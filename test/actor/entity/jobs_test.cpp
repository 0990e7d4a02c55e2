#include <test/actor/typed/rooms.hpp>
#include <test/entity_catalog.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

std::vector<troupe::attempt> surveys;

Result survey(const troupe::attempt& attempt, const Work&) {
  surveys.push_back(attempt);
  if (broken_handlers::count > 0)
    throw std::runtime_error{"the service is down"};
  Result result;
  result.set_id(surveys.size());
  return result;
}

/// Its job collects whatever differs in a second run, and ends with a step that
/// a test can hold up.
struct scout : troupe::entity<scout, Record> {
  static constexpr auto name = "scout";
  using api = troupe::messages<Step, Look, Read>;
  using internal = troupe::messages<Record, troupe::JobFailed>;
  using effects = troupe::functions<survey>;

  static inline std::vector<ids> findings;
  static inline std::function<void()> also = [] {};

  void on(const Step&) { perform<scout>("field", Look{}); }
  void on(const Record& result) { edit() = result; }
  void on(const troupe::JobFailed& m) { edit().add_failures(m.reason()); }
  Record on(const Read&) const { return state(); }

  static troupe::task<Record> on(troupe::context cx, Look) {
    also();
    Record found;
    auto page = co_await cx.find<article>(article::by_owner.where("me"));
    found.add_results(page->entries.size());
    page = co_await cx.scan<article>();
    found.add_results(page->entries.size());
    auto total = co_await cx.ask<rooms::room>("hall", rooms::add(1));
    found.add_results(total->value());
    cx.tell<rooms::room>("hall", rooms::add(10));
    auto result = co_await cx.perform<scout>(Work{});
    found.add_results(result->id());
    found.add_results(cx.now().time_since_epoch().count());
    findings.push_back(ids_in(found.results()));
    *co_await cx.call<recorder>("last", step(1));
    co_return found;
  }
};

struct expedition : probed_cluster {
  expedition() {
    surveys.clear();
    scout::findings.clear();
    scout::also = [] {};
    host<scout>({1});
    host<article>({2});
    spawn_region<rooms::room_actor>(
        {.partitions = 1, .durability = troupe::durability::replicated});
    settle();
    REQUIRE(call<article>("a", article_of("me", 1)).get());
  }

  void command(troupe::proto::PendingCommand::Action action,
               std::string_view type) {
    troupe::proto::ScanEntities request;
    request.mutable_pending()->set_action(action);
    request.mutable_pending()->mutable_filter()->mutable_type()->assign(type);
    auto scan = troupe::entities::scan_call(scout::name, {}, {});
    scan.payload = request.SerializeAsString();
    scan.done = [](auto& result) { REQUIRE(result.code == errc::none); };
    via(0).entity_port().start_and_wait(std::move(scan));
  }

  Record result() { return call<scout>("k", Read{}).get().value(); }
};

} // namespace

TEST_CASE("jobs: a replay gets the same queries, asks, effects and time",
          "[actor][entity]") {
  expedition c;
  auto last = troupe::partition_of("last", 4);
  c.probes.suspend(last);
  c.run_for(1s);
  auto began = c.wall_clock();
  REQUIRE(c.call<scout>("k", Step{}).get());
  c.run_for(1s);
  REQUIRE(scout::findings.size() == 1);
  auto first = scout::findings[0];
  CHECK(ids(first.begin(), first.end() - 1) == ids{1, 1, 1, 1});
  CHECK(first.back() - began.time_since_epoch().count() < 1000);
  auto shown = c.inspect<scout>("k").effects(0).progress();
  CHECK(shown.finished_count() == 5);
  CHECK(shown.open(0).key() == "last");

  REQUIRE(c.call<article>("b", article_of("me", 2)).get());
  c.advance_clock(48h);
  c.probes.resume(last);
  c.crash_all();
  c.run_until_idle();
  CHECK(scout::findings.size() > 1);
  CHECK(ids_in(c.result().results()) == first);
  CHECK(surveys.size() == 1);
  CHECK(c.cluster::ask<rooms::room>("hall", rooms::Read{}).get()->value()
        == 11);
  CHECK(c.read("last").steps_size() == 1);
}

TEST_CASE("jobs: an awaited effect keeps its id, and obeys commands",
          "[actor][entity]") {
  using troupe::proto::PendingCommand;
  expedition c;
  std::optional<broken_handlers> broken{std::in_place};
  REQUIRE(c.call<scout>("k", Step{}).get());
  c.run_for(1s);
  c.crash_all();
  c.run_for(1s);
  REQUIRE(surveys.size() > 2);
  CHECK(surveys.back().id == surveys[0].id);
  CHECK(surveys.back().key == "field");
  CHECK(surveys.back().number > 2);
  CHECK_THAT(c.inspect<scout>("k").effects(0).progress().error(),
             has_text("the service is down"));

  auto [action, type] =
      GENERATE(std::pair{PendingCommand::ACTION_PAUSE, "probe.Look"},
               std::pair{PendingCommand::ACTION_PAUSE, "probe.Work"},
               std::pair{PendingCommand::ACTION_DROP, "probe.Look"});
  c.command(action, type);
  broken.reset();
  surveys.clear();
  c.run_for(20s);
  CHECK(surveys.empty());
  c.command(PendingCommand::ACTION_RESUME, type);
  c.run_until_idle();
  CHECK(c.read("last").steps_size()
        == (action == PendingCommand::ACTION_PAUSE));
}

TEST_CASE("jobs: their procedures may still call through the node",
          "[actor][entity]") {
  expedition c;
  scout::also = [&] { c.tell<recorder>("told", step(7)); };
  REQUIRE(c.call<scout>("k", Step{}).get());
  c.run_until_idle();
  CHECK(c.result().results_size() == 5);
  CHECK(c.read("told").steps_size() == 1);
}

TEST_CASE("procedures: only a job can await an effect", "[actor][entity]") {
  expedition c;
  CHECK_THAT(c.call<scout>("k", Look{}).get().why(), has_text("only a job"));
  CHECK(surveys.empty());
}

} // namespace probe
