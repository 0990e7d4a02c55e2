#include <test/entity_catalog.hpp>

#include "fixture.hpp"

namespace probe {

namespace {

struct careless : troupe::entity<careless, Count> {
  static constexpr auto name = "careless";
  using api = troupe::messages<Add, Look, Refill>;

  static troupe::task<void> on(troupe::context cx, Add take) {
    *co_await troupe::atomically(cx.call<article>("a", take).undo(take));
  }
  static troupe::task<void> on(troupe::context cx, Look look) {
    *co_await troupe::atomically(cx.call<article>("a", look).undo(Count{}));
  }
  static troupe::task<void> on(troupe::context cx, Refill undo) {
    *co_await cx.call<article>("a", Look{}).undo(undo);
  }
};

struct market : probed_cluster {
  market() {
    host<article>({4});
    host<careless>({1});
    settle();
  }

  Basket stocked(int products, int units) {
    Basket all;
    for (int i = 0; i < products; ++i) {
      all.add_keys("product " + std::to_string(i));
      REQUIRE(call<article>(all.keys(i), article_of("", units)).get());
    }
    return all;
  }
  std::int64_t rank_of(const std::string& key) {
    return call<article>(key, Look{}).get()->rank();
  }
};

} // namespace

TEST_CASE("undo: buyers of the same products do not wait for each other",
          "[actor][entity]") {
  market c;
  auto basket = c.stocked(3, 150);
  int sold = 0, refused = 0;
  auto began = c.now();
  for (int i = 0; i < 200; ++i) {
    basket.set_amount(i % 10 == 0 ? -1 : 1); // these fail at their last step
    c.call<article>("order " + std::to_string(i), basket)
        .then([&](const auto& x) {
          sold += !!x;
          refused += x.code() == errc::rejected;
        });
  }
  c.run_until([&] { return sold + refused == 200; });
  CHECK(c.now() - began < 200ms); // with holds, each takes over 5 ms
  CHECK(sold >= 130); // some were refused stock that came back later
  for (auto& key : basket.keys())
    CHECK(c.rank_of(key) == 150 - sold);
}

TEST_CASE("undo: a transaction has up to 100 entities", "[actor][entity]") {
  market c;
  auto basket = c.stocked(99, 1);
  basket.set_amount(-1);
  CHECK(c.call<article>("order", basket).get().why() == "too little");
  basket.set_amount(1);
  CHECK(c.call<article>("order", basket).get());
  for (auto& key : basket.keys())
    CHECK(c.rank_of(key) == 0);
  basket.add_keys("one more");
  CHECK_THAT(c.call<article>("order", basket).get().why(),
             has_text("more than 100 entities"));
}

TEST_CASE("undo: an entity that also has a call without one is held",
          "[actor][entity]") {
  market c;
  auto basket = c.stocked(2, 5);
  basket.add_keys(basket.keys(1));
  basket.set_amount(GENERATE(-10, 10));
  bool succeeds = !!c.call<article>(basket.keys(0), basket).get();
  CHECK(succeeds == (basket.amount() > 0));
  CHECK(c.rank_of(basket.keys(0)) == (succeeds ? 14 : 5));
  CHECK(c.rank_of(basket.keys(1)) == (succeeds ? 3 : 5));
}

TEST_CASE("undo: mistakes are named before anything takes effect",
          "[actor][entity]") {
  market c;
  Add one;
  one.set_amount(1);
  CHECK_THAT(c.call<careless>("k", one).get().why(),
             has_text("can reject probe.Add"));
  CHECK(c.rank_of("a") == 0);
  CHECK_THAT(c.call<careless>("k", Look{}).get().why(),
             has_text("no handler for probe.Count"));
  CHECK_THAT(c.call<careless>("k", Refill{}).get().why(),
             has_text("must be passed to troupe::atomically"));
}

} // namespace probe
