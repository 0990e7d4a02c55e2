#include <test/catch.hpp>

#include <map>
#include <random>
#include <set>
#include <vector>

#include <troupe/cluster/map/shared_array.hpp>

TEST_CASE("shared array: each version keeps its own values", "[unit][map]") {
  std::mt19937 random{1};
  std::vector<troupe::shared_array<int>> versions(1);
  std::vector<std::map<std::uint32_t, int>> expected(1);
  std::set<std::uint32_t> used{0, ~0u};
  for (int step = 1; step <= 200; ++step) {
    std::set<std::uint32_t> indexes;
    for (auto count = random() % 6; count > 0; --count)
      indexes.insert(static_cast<std::uint32_t>(random())
                     >> (31 - random() % (1 + step / 7)));
    auto base = random() % versions.size();
    versions.push_back(
        versions[base].with(indexes, [&](auto) { return step; }));
    expected.push_back(expected[base]);
    for (auto index : indexes)
      expected.back()[index] = step;
    used.merge(indexes);
  }
  for (std::size_t i = 0; i < versions.size(); ++i)
    for (auto index : used)
      REQUIRE(versions[i][index] == expected[i][index]);
}
