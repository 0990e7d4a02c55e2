#include <test/catch.hpp>

#include <algorithm>
#include <map>
#include <random>
#include <string>

#include <troupe/cluster/entity/store/state_table.hpp>

TEST_CASE("state table: random changes give the same result as a std::map",
          "[unit][entity]") {
  std::minstd_rand random{1};
  troupe::entities::state_table table;
  std::map<std::string, std::string> expected;
  for (unsigned puts_in_ten : {9, 0, 5, 1, 10}) { // it grows and shrinks
    for (int step = 0; step < 3000; ++step) {
      auto key = std::to_string(random() % 500).substr(random() % 2);
      auto* found = table.find(key);
      REQUIRE((found != nullptr) == expected.contains(key));
      if (random() % 10 < puts_in_ten)
        table.put(
            key, expected[key].assign(random() % 100, static_cast<char>(step)));
      else
        REQUIRE(table.erase(key) == (expected.erase(key) == 1));
    }
    std::size_t bytes = 0;
    CHECK(std::equal(expected.begin(), expected.end(), table.ordered().begin(),
                     table.ordered().end(), [&](auto& x, auto& y) {
                       bytes += x.first.size() + x.second.size();
                       return x.first == y.first && x.second == y.second;
                     }));
    CHECK(table.bytes() == bytes);
  }
}
