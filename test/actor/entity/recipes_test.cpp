// The recipes of runtime/docs/how-to/work-across-entities.md.
#include <test/catch.hpp>
#include <test/protos/recipes.pb.h>
#include <troupe/entity.hpp>
#include <troupe/testing.hpp>

namespace recipes {

struct cart : troupe::entity<cart, Cart> {
  static constexpr auto name = "cart";
  using api = troupe::messages<Get>;
  using internal = troupe::messages<Price>;

  Cart on(const Get&) const { return state(); }
  void on(const Price& m) { edit().add_versions(m.version()); }
};

struct product : troupe::entity<product, Product> {
  static constexpr auto name = "product";
  using api = troupe::messages<Subscribe, Price>;
  using internal = troupe::messages<Notify>;
  static constexpr troupe::map_of<std::string, Price> carts{
      "carts"}; // each one's first price
  static constexpr troupe::map_of<std::uint64_t, Price> changes{"changes"};

  void on(const Subscribe& m) {
    edit(carts).put(m.cart(), state().price());
    send<cart>(m.cart(), state().price());
  }

  troupe::reply<void> on(Price m) {
    if (state(changes).size() >= 100)
      return troupe::reject{"too many changes are waiting"};
    m.set_version(state().price().version() + 1);
    *edit().mutable_price() = m;
    edit(changes).put(m.version(), m);
    set_timer("notify", now(), Notify{});
    return {};
  }

  void on(const Notify&) {
    auto [version, price] = state(changes).first(1).at(0);
    auto page =
        state(carts).range(state().next_cart(), 1000); // bytes next_cart
    for (auto& [subscriber, first] : page)
      if (first.version() < version) // or a new subscriber would go back
        send<cart>(subscriber, price);
    edit().set_next_cart(page.size() < 1000 ? "" : page.back().first + '\0');
    if (page.size() < 1000)
      edit(changes).erase(version);
    if (state(changes).size() > 0)
      set_timer("notify", now(), Notify{});
  }
};

struct email : troupe::entity<email, Claim> {
  static constexpr auto name = "email";
  using internal = troupe::messages<Claim, Release>;

  troupe::reply<void> on(const Claim& m) {
    if (!state().customer().empty())
      return troupe::reject{"taken"};
    edit() = m;
    return {};
  }
  void on(const Release&) { erase(); }
};

struct customer : troupe::entity<customer, Customer> {
  static constexpr auto name = "customer";
  using api = troupe::messages<Register>;
  using internal = troupe::messages<Open>;

  static troupe::task<void> on(troupe::context cx, Register m) {
    Open open;
    open.set_email(m.email());
    Claim claim;
    claim.set_customer(cx.key());
    (co_await troupe::atomically(cx.call<customer>(cx.key(), open),
                                 cx.call<email>(m.email(), claim)))
        .value();
  }
  void on(const Open& m) {
    if (!state().email().empty())
      send<email>(state().email(), Release{});
    edit().set_email(m.email());
  }
};

TEST_CASE("recipes: a large fan-out delivers every change in order",
          "[actor][entity]") {
  troupe::testing::cluster c{3};
  c.host<cart>({2});
  c.host<product>({1});
  c.settle();
  auto subscribe = [&](const std::string& key) {
    Subscribe request;
    request.set_cart(key);
    REQUIRE(c.tell<product>("p", request) == troupe::errc::none);
  };
  constexpr int early = 1100; // two pages
  for (int i = 0; i < early; ++i)
    subscribe(std::to_string(i));
  c.run_until_idle();
  for (int i = 1; i <= 3; ++i) {
    REQUIRE(c.tell<product>("p", Price{}) == troupe::errc::none);
    subscribe("late" + std::to_string(i));
  }
  c.run_until_idle();
  auto versions_of = [&](const std::string& key) {
    auto got = c.call<cart>(key, Get{}).get().value().versions();
    return std::vector<int>(got.begin(), got.end());
  };
  for (auto key : {"0", "909", "999"}) // 999 is the last key of the second page
    CHECK(versions_of(key) == std::vector{0, 1, 2, 3});
  CHECK(versions_of("late1") == std::vector{1, 2, 3});
  CHECK(versions_of("late3") == std::vector{3});
}

TEST_CASE("recipes: a replaced address is free again", "[actor][entity]") {
  troupe::testing::cluster c{3};
  c.host<customer>({2});
  c.host<email>({2});
  c.settle();
  auto takes = [&](std::string_view name, const std::string& address) {
    Register request;
    request.set_email(address);
    auto code = c.call<customer>(name, request).get().code();
    c.run_until_idle();
    return code == troupe::errc::none;
  };
  CHECK(takes("a", "old"));
  CHECK(takes("b", "other"));
  CHECK_FALSE(takes("a", "other"));
  CHECK_FALSE(takes("b", "old")); // the failed change has released nothing
  CHECK(takes("a", "new"));
  CHECK(takes("b", "old"));
  CHECK_FALSE(takes("c", "new"));
}

} // namespace recipes
