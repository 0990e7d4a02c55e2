#include <test/entity_catalog.hpp>

#include "fixture.hpp"

namespace probe {

struct foreman : troupe::entity<foreman, Record> {
  static constexpr auto name = "foreman";
  static constexpr troupe::map_of<int, Read> first{"twin"};
  static constexpr troupe::map_of<int, Read> second{"twin"};
  using api = troupe::messages<Spread, Step, Note, Read, Book>;
  using internal = troupe::messages<Count, troupe::JobFailed>;

  // Replaces an article, and makes the step at each key of its route.
  static troupe::task<Article> on(troupe::context cx, Step m) {
    std::vector<troupe::pending_call<Count>> steps;
    for (auto& key : m.route())
      steps.push_back(cx.call<recorder>(key, m));
    auto next = article_of("new", 1);
    next.add_tags("tag");
    auto all = co_await troupe::atomically(
        std::move(steps), cx.erase<article>("a"), cx.call<article>("a", next),
        cx.call<article>("a", Look{}));
    co_return std::get<3>(*all);
  }
  static troupe::task<void> on(troupe::context cx, Note m) {
    Step refused;
    refused.set_ending(Step::REJECT);
    auto result = co_await cx.call<recorder>("k", refused);
    if (m.id() > 0)
      result.ignore();
    if (m.id() > 1)
      result = co_await refuse();
  }
  static troupe::task<Count> refuse() { co_return troupe::reject{"no"}; }
  void on(const Book&) const {
    state(first).contains(static_cast<int>(state(second).size()));
  }

  void on(const Spread& job) { perform<recorder>("job", job); }
  void on(const Count& result) { edit().add_results(result.steps()); }
  void on(const troupe::JobFailed& failure) {
    edit().mutable_ballast()->append(failure.reason());
  }
  Record on(const Read&) const { return state(); }
};

struct hoarder : troupe::entity<hoarder, Count> {
  static constexpr auto name = "hoarder";
  using api = troupe::messages<Look, Total>;

  void on(const Look&) {
    Record large;
    large.mutable_ballast()->resize(900'000);
    for (const auto* timer : {"a", "b", "c", "d"})
      set_timer(timer, 24h, large);
  }
  static troupe::task<void> on(troupe::context cx, Total m) {
    std::vector<troupe::pending_call<void>> calls;
    calls.reserve(m.keys());
    for (unsigned i = 0; i < m.keys(); ++i)
      calls.push_back(cx.call<hoarder>(std::to_string(i), Look{}));
    (co_await troupe::atomically(std::move(calls))).value();
  }
  using internal = troupe::messages<Record>;
  void on(const Record&) {}
};

struct workshop : probed_cluster {
  explicit workshop(std::uint64_t seed = 1,
                    troupe::entity_options articles = {2})
      : probed_cluster({4}, without_cache(seed)) {
    host<foreman>({2});
    host<article>(articles);
    settle();
  }
};

TEST_CASE("transactions: all output takes effect, or none", "[actor][entity]") {
  workshop c;
  auto old = article_of("old", 0);
  old.add_tags("x");
  old.add_tags("y");
  REQUIRE(c.call<article>("a", old).get());
  auto request = step(1, {"p", "q"});
  request.set_ending(GENERATE(Step::COMMIT, Step::REJECT, Step::THROW));
  auto result = c.call<foreman>("k", request).get();
  CHECK(result.code()
        == std::array{errc::none, errc::rejected, errc::handler_failed}.at(
            request.ending()));
  CHECK((!result || result->owner() == "new"));
  CHECK(c.inspect<article>("a").maps(0).number() == (result ? 1 : 2));
  CHECK(c.find<article>(article::by_owner.where(result ? "new" : "old"))
            .get()
            ->entries.size()
        == 1);
  c.run_until_idle();
  CHECK(c.read("p").notes_size() == (result ? 2 : 0));
}

TEST_CASE("transactions: limits are named", "[actor][entity]") {
  workshop c{1, {2, troupe::durability::none}};
  CHECK_THAT(c.call<foreman>("k", step(1, {"p"})).get().why(),
             has_text("must be durable"));
  auto wide = step(1);
  for (int i = 0; i < 16; ++i)
    wide.add_route(std::to_string(i));
  CHECK_THAT(c.call<foreman>("k", wide).get().why(), has_text("17 entities"));
}

TEST_CASE("transactions: one whose own holds exceed the limit is not retried",
          "[actor][entity]") {
  workshop c;
  c.host<hoarder>({1});
  c.settle();
  Total all;
  all.set_keys(8);
  CHECK(c.call<hoarder>("k", all).get().code() == errc::message_too_large);
  CHECK_FALSE(c.inspect<hoarder>("0").has_hold());
}

TEST_CASE("transactions: none sets out for a stopped partition [INV-TX-7]",
          "[actor][entity]") {
  workshop c;
  REQUIRE(c.call<article>("a", article_of("old", 0)).get());
  c.probes.suspend(troupe::partition_of("p", 4));
  c.run_for(1s);
  CHECK_THAT(c.call<foreman>("k", step(1, {"p"})).timeout(1s).get().why(),
             has_text("is not running"));
  CHECK_FALSE(c.inspect<article>("a").has_hold());
}

TEST_CASE("transactions: the total holds through a crash and moves",
          "[actor][entity]") {
  auto seed = GENERATE(1, 2, 3);
  int finished = 0;
  workshop c{static_cast<std::uint64_t>(seed), {6}};
  for (int i = 0; i < 4; ++i)
    REQUIRE(c.call<article>(std::to_string(i), article_of("", 100)).get());
  Total total;
  total.set_keys(4);
  for (int i = 0; i < 30; ++i) {
    Shift shift;
    shift.set_to(std::to_string(i % 3));
    shift.set_amount(1);
    c.via(0)
        .call<article>(std::to_string(i % 4), shift)
        .then([&](const auto& x) { finished += !!x; });
    c.via(0).call<article>("k", total).then([&](const auto& x) {
      finished += x && x->amount() == 400;
    });
    c.via(0).call<article>("0", Look{}).then([&](const auto& x) {
      finished += !!x;
    });
    c.run_for(3ms);
    if (i == 8 * seed)
      seed == 2 ? c.drain(1) : c.crash(1);
  }
  c.run_until_idle();
  CHECK(finished == 90);
}

TEST_CASE(
    "jobs: each call and the result happen once, although all nodes crash",
    "[actor][entity]") {
  auto seed = GENERATE(1u, 3u, 5u, 8u);
  workshop c{seed};
  Spread job;
  for (auto* key : {"p", "q", "r"})
    job.add_keys(key);
  REQUIRE(c.call<foreman>("k", job).get());
  job.mutable_step()->set_ending(Step::REJECT);
  REQUIRE(c.call<foreman>("k", job).get());
  c.run_for(seed * 1ms);
  c.crash_all();
  c.run_until_idle();
  auto record = c.call<foreman>("k", Read{}).get().value();
  CHECK(ids_in(record.results()) == ids{3});
  CHECK(record.ballast() == "no");
}

TEST_CASE("jobs: a timeout of the simulator names one, and its error",
          "[actor][entity]") {
  workshop c;
  Spread job;
  job.add_keys("p");
  job.mutable_step()->set_ending(Step::THROW);
  REQUIRE(c.call<foreman>("k", job).get());
  CHECK_THROWS_WITH(
      c.run_until_idle(),
      has_text("a job probe.Spread of foreman 'k' waits for retry")
          && has_text("probe.Step to 'probe' failed: a bug"));
}

TEST_CASE("run_until_idle: it fails for silent mistakes", "[actor][entity]") {
  workshop c;
  Note deliberate;
  deliberate.set_id(1);
  REQUIRE(c.call<foreman>("k", deliberate).get());
  c.run_until_idle();
  SECTION("an ignored rejection") {
    REQUIRE(c.call<foreman>("k", Note{}).get());
    CHECK_THROWS_WITH(
        c.run_until_idle(),
        has_text("without examining the rejection of probe.Step"));
  }
  SECTION("the same on a node that has crashed since") {
    REQUIRE(c.via(0).call<foreman>("k", Note{}).get());
    c.crash(0);
    CHECK_THROWS_WITH(c.run_until_idle(), has_text("without examining"));
  }
  SECTION("the same of a task") {
    deliberate.set_id(2);
    REQUIRE(c.call<foreman>("k", deliberate).get());
    CHECK_THROWS_WITH(c.run_until_idle(), has_text("rejection of a task"));
  }
  SECTION("two maps with one name") {
    REQUIRE(c.call<foreman>("k", Book{}).get());
    CHECK_THROWS_WITH(c.run_until_idle(), has_text("both named 'twin'"));
  }
  SECTION("a parked message") {
    broken_handlers broken;
    REQUIRE(c.ask("k", step(1, {"p"})));
    CHECK_THROWS_WITH(c.run_until_idle(),
                      has_text("key 'p': a broken handler"));
  }
}

} // namespace probe
