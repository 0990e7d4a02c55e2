#include <algorithm>
#include <array>
#include <random>

#include <test/tier.hpp>
#include <test/unit/rocks/small_store.hpp>

namespace troupe::test {

TEST_CASE("store: consecutive scans see their own ranges, and all writes "
          "[INV-STORE-5]") {
  using rows = std::vector<std::pair<std::string, std::string>>;
  small_store files;
  auto store = files.open();
  auto& records = files.records;
  const rows initial{records.begin(), records.end()};
  std::mt19937 random{1};
  std::size_t position = 0;
  for (unsigned round = 0; round < scaled(40'000); ++round) {
    // Most ranges begin in the block that the previous scan has read.
    position += random() % 4 == 0 ? random() : random() % 3;
    auto key_at = [&](std::size_t offset) {
      return initial[(position + offset) % initial.size()].first;
    };
    auto [from, until] = std::minmax({key_at(0), key_at(random() % 200)});
    bool ascends = random() % 2 == 0;
    auto limit = 1 + random() % 200;
    rows found, expected{records.lower_bound(from), records.lower_bound(until)};
    if (!ascends)
      std::reverse(expected.begin(), expected.end());
    expected.resize(std::min<std::size_t>(expected.size(), limit));
    store->scan(
        from, until,
        [&](auto key, auto value) {
          found.emplace_back(key, value);
          if (found.size() == 1 && round % 16 == 0) // while it uses an iterator
            store->write(std::array{storage::change{
                key_at(5), records[key_at(5)] = std::to_string(round)}});
          return found.size() < limit;
        },
        ascends ? storage::scan_order::ascending
                : storage::scan_order::descending);
    CAPTURE(round);
    REQUIRE(found == expected);
  }
}

TEST_CASE("store: a finished scan keeps no table through a compaction") {
  small_store files;
  auto store = files.open();
  auto tables = files.files(".sst");
  REQUIRE(!tables.empty());
  REQUIRE(scan_all(*store) == files.records);
  store->compact();
  for (auto& table : tables)
    CHECK(!fs::exists(table));
}

} // namespace troupe::test
