#include "fixture.hpp"

namespace probe {

namespace {

Spread spread(const std::vector<std::string>& keys) {
  Spread request;
  *request.mutable_step() = step(1);
  request.mutable_keys()->Add(keys.begin(), keys.end());
  return request;
}

struct composer : troupe::entity<composer, Count> {
  static constexpr auto name = "composer";
  using api = troupe::messages<Step, Read, Work, Note>;

  static troupe::task<void> on(troupe::context cx, Work) {
    auto page = co_await cx.scan<recorder>();
    auto request = step(9);
    for (auto& entry : page->entries)
      (co_await cx.call<recorder>(entry.first, request)).value();
  }
  static troupe::task<void> on(troupe::context cx, Note) {
    auto request = step(9);
    (co_await cx.call<recorder>("a", request)).value();
    (co_await cx.scan<recorder>("", "no cursor")).value();
  }

  static troupe::task<Count> both(troupe::context cx, Step request) {
    auto [count, record] = co_await troupe::when_all(
        cx.call<recorder>("a", request), cx.call<recorder>("b", Read{}));
    co_return count;
  }
  static troupe::task<void> on(troupe::context cx, const Step& request) {
    if (auto first = co_await both(cx, request); !first)
      throw troupe::reject{"first: " + first.why()};
    (co_await cx.call<recorder>(cx.key(), request)).value();
  }
  static troupe::task<Record> on(troupe::context cx, Read request) {
    co_return cx.call<recorder>("a", request).get();
  }
};

} // namespace

TEST_CASE("procedure: it composes calls, tasks and rejections",
          "[actor][entity]") {
  probed_cluster c;
  c.host<composer>({1});
  CHECK(c.ask("a", spread({"a", "b", "a"}))->steps() == 4);
  CHECK(c.ask("a", spread({}))->steps() == 0);
  CHECK(c.call<composer>("c", step(5)).get());
  CHECK(ids_in(c.read("c").steps()) == ids{5});

  auto request = spread({"a", "b"});
  request.mutable_step()->set_ending(Step::REJECT);
  CHECK(c.ask("a", request).code() == errc::rejected);
  CHECK(c.call<composer>("c", request.step()).get().why() == "first: no");
  request.mutable_step()->set_ending(Step::THROW);
  CHECK(c.call<composer>("c", request.step()).get().code()
        == errc::handler_failed);
  CHECK_THAT(c.call<composer>("c", Read{}).get().why(), has_text("co_await"));
}

TEST_CASE("procedure: a scan neither shifts its calls nor hides them",
          "[actor][entity]") {
  probed_cluster c{{1}};
  c.host<composer>({1});
  for (auto* key : {"b", "a"}) {
    REQUIRE(c.ask(key, step(1)));
    REQUIRE(c.call<composer>("c", Work{}).idempotency_key("k").get());
  }
  CHECK(ids_in(c.read("b").steps()) == ids{1, 9});
  CHECK(c.call<composer>("c", Note{}).get().code() == errc::handler_failed);
}

TEST_CASE("procedure: nesting is limited", "[actor][entity]") {
  probed_cluster c;
  auto request = spread({"a"});
  request.set_nesting(7);
  CHECK(c.ask("a", request));
  request.set_nesting(8);
  CHECK_THAT(c.ask("a", request).why(), has_text("nested more than 8"));
}

TEST_CASE("procedure: it waits out an overload, and never reports one after "
          "other calls",
          "[actor][entity]") {
  probed_cluster c;
  c.fill_disk(*c.probes.owner("a"));
  CHECK(c.call<recorder>("a", spread({"a", "b"})).timeout(1s).get().code()
        == errc::outcome_unknown);
  std::optional<troupe::reply<Count>> result;
  c.call<recorder>("a", spread({"a"})).then([&](auto x) { result = x; });
  c.run_for(200ms);
  CHECK(!result);
  c.fill_disk(*c.probes.owner("a"), false);
  c.run_until([&] { return result.has_value(); });
  CHECK((*result)->steps() == 1);
}

TEST_CASE(
    "procedure: a repetition with its key repeats no call [INV-ENTITY-10]",
    "[actor][entity]") {
  probed_cluster c;
  auto request = spread({"a", "b", "c", "d", "a"});
  request.set_nesting(1);
  c.via(0).call<recorder>("p", request).idempotency_key("k").then([](auto) {});
  c.run_for(GENERATE(0ms, 1ms, 2ms, 3ms, 20ms));
  c.crash(0);
  CHECK(
      c.via(1).call<recorder>("p", request).idempotency_key("k").get()->steps()
      == 6);
  CHECK(c.read("a").steps_size() == 2);
  CHECK(c.read("d").steps_size() == 1);
  request.add_keys("e");
  CHECK(c.via(1).call<recorder>("p", request).idempotency_key("k").get().code()
        == errc::conflict);
  CHECK(c.read("e").steps().empty());
}

TEST_CASE("entity: an idempotency key is the same with and without quotes",
          "[actor][entity]") {
  probed_cluster c;
  Spread nested;
  nested.add_keys("b");
  nested.set_nesting(2);
  std::array<std::string, 2> spellings{R"(a"b\c)", R"("a\"b\\c")"};
  if (GENERATE(false, true))
    std::swap(spellings[0], spellings[1]);
  for (auto& key : spellings) {
    CHECK(c.call<recorder>("a", step(1)).idempotency_key(key).get()->steps()
          == 1);
    CHECK(c.call<recorder>("p", nested).idempotency_key(key).get()->steps()
          == 1);
    CHECK(c.call<recorder>("a", step(2)).idempotency_key(key).get().code()
          == errc::conflict);
  }
  CHECK(c.call<recorder>("a", step(1))
            .idempotency_key(R"("a\"b\\c)")
            .get()
            ->steps()
        == 2);
}

} // namespace probe
