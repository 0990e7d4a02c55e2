#include <test/entity_catalog.hpp>

#include "fixture.hpp"

namespace probe {

struct catalog_cluster : troupe::testing::cluster {
  explicit catalog_cluster(troupe::entity_options options = {6})
      : cluster(3, without_cache()), articles(host<article>(options)) {
    settle();
    for (int i = 0; i < 60; ++i)
      tell<article>(std::to_string(i), article_of(i % 2 ? "odd" : "even", i));
    run_until_idle();
  }

  std::string keys(const troupe::entities::find_request& query) {
    std::string all, cursor;
    do {
      auto page = find<article>(query, cursor).get().value();
      for (auto& [key, state] : page.entries)
        all += key + ' ';
      all += '|';
      cursor = page.next;
    } while (!cursor.empty());
    return all;
  }

  troupe::testing::region articles;
};

TEST_CASE("find: pages are full and in order, also during moves",
          "[actor][entity]") {
  catalog_cluster c{
      {6, GENERATE(troupe::durability::none, troupe::durability::replicated)}};
  auto odd = article::by_owner.where("odd").at_least(5).below(15).limit(3);
  CHECK(c.keys(odd) == "5 7 9 |11 13 |");
  REQUIRE(c.erase<article>("9").get());
  c.drain(1);
  auto began = c.now();
  for (int i = 0; i < 40; ++i)
    CHECK(c.keys(odd.descending()) == "13 11 7 |5 |");
  CHECK(c.now() - began < 2s);
  CHECK(c.keys(article::by_owner.all().with_prefix("ev"))
        == c.keys(article::by_owner.where("even")));
  CHECK(c.keys(article::by_owner.where("odd", 3)) == "3 |");
  CHECK(c.keys(odd.at_least(20)) == "|");
  CHECK_THAT(c.find<article>(odd, "00").get().why(), has_text("cursor"));
  CHECK_THAT(c.find<article>({"by_nothing"}).get().why(),
             has_text("list has by_owner"));
}

TEST_CASE("find: it sends one request to each node", "[actor][entity]") {
  catalog_cluster c{{30}};
  auto before = c.books(0).accepted;
  REQUIRE(c.via(0).find<article>(article::by_owner.where("nobody")).get());
  CHECK(c.books(0).accepted - before == 3 + 10); // and to its own partitions
}

TEST_CASE("mirrors: a new one loads all states, through an outage and a crash",
          "[actor][entity]") {
  std::set<std::string> copy;
  bool is_down = true;
  catalog_cluster c;
  c.mirror<article>("copy", [&](const troupe::mirror_batch<Article>& batch) {
    if (is_down)
      throw std::runtime_error{"it is down"};
    for (auto& [key, state] : batch.rows)
      state ? void(copy.insert(key)) : void(copy.erase(key));
  });
  c.run_for(5s);
  c.crash(1);
  is_down = false;
  c.run_until_idle();
  CHECK(copy.size() == 60);
  REQUIRE(c.erase<article>("9").get());
  c.run_until_idle();
  CHECK(copy.size() == 59);
}

TEST_CASE("mirrors: one of a region in memory is reported", "[actor][entity]") {
  catalog_cluster c{{2, troupe::durability::none}};
  c.mirror<article>("copy", [](auto&) { FAIL("it has run"); });
  c.run_for(1s);
  CHECK_THROWS_WITH(c.run_until_idle(), has_text("is not durable"));
}

TEST_CASE("find: large states are neither missed nor repeated",
          "[actor][entity]") {
  catalog_cluster c{{48}};
  std::string expected;
  for (int i = 0; i < 40; ++i) {
    auto large = article_of("large", i);
    large.mutable_box()->mutable_label()->resize(i % 3 == 0 ? 10 : 150'000,
                                                 'x');
    REQUIRE(c.call<article>(std::to_string(i), large).get());
    expected += std::to_string(i) + ' ';
  }
  auto found = c.keys(article::by_owner.where("large"));
  std::erase(found, '|');
  CHECK(found == expected);
}

TEST_CASE("migrations: they count rejections, and wait at a failure",
          "[actor][entity]") {
  catalog_cluster c;
  Article sold;
  sold.set_sold(true);
  REQUIRE(c.call<article>("1", sold).get());
  REQUIRE(c.call<article>("2", article_of("poison", 0)).get());
  auto progress = [&] { return *c.migrate<article>("m", Migrate{}).get(); };
  CHECK_FALSE(progress().is_complete);
  c.run_for(1s);
  CHECK(progress().error == "key '2': cannot convert");
  CHECK(c.migrate<article>("m", Add{}).get().code() == errc::conflict);
  REQUIRE(c.call<article>("2", Article{}).get());
  c.run_until_idle();
  CHECK((progress().is_complete && progress().entities == 60
         && progress().rejected == 1));
  auto page = c.scan<article>().get();
  for (auto& [key, state] : page->entries)
    CHECK(state.migrations() == (key != "1"));
}

TEST_CASE("procedures: one that only reads records nothing",
          "[actor][entity]") {
  catalog_cluster c;
  Total total;
  total.set_keys(1);
  for (int rank : {7, 8}) {
    REQUIRE(c.call<article>("0", article_of("", rank)).get());
    CHECK(c.call<article>("k", total).idempotency_key("same").get()->amount()
          == rank);
  }
}

} // namespace probe
