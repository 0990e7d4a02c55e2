#include <thread>

#include <rocksdb/perf_context.h>

#include <test/unit/rocks/small_store.hpp>
#include <troupe/runtime/store/memory_store.hpp>
#include <troupe/runtime/store/rocks/tombstone_ranges.hpp>

namespace troupe::test {

namespace {

using entities::table;
using storage::record_store;

const auto queue_key = small_store::key_of(small_store::partitions);
constexpr int queue_size = 10'000;

void write_queue(record_store& to, table in, int from, int until,
                 storage::record_value value) {
  std::vector<storage::change> changes;
  for (int n = from; n < until; ++n)
    changes.push_back(
        {to.key_of(queue_key, in, std::to_string(queue_size + n)), value});
  to.write(queue_key, std::move(changes), {epoch{1}, 1});
}

/// Leaves the first and the last record.
void purge_queue(record_store& records, table in) {
  write_queue(records, in, 1, queue_size - 1, std::nullopt);
}

std::uint64_t skipped_by_scan(const storage::ordered_view& view, table in) {
  rocksdb::get_perf_context()->Reset();
  int live = 0;
  record_store::scan(view, queue_key, in, {}, {},
                     [&](auto, auto) { return ++live < 2; });
  REQUIRE(live == 2);
  return rocksdb::get_perf_context()->internal_delete_skipped_count;
}

} // namespace

TEST_CASE("store: scans stop skipping the entries of a purged queue") {
  auto in = GENERATE(table::map_entries, table::timers);
  auto flushes = GENERATE(0, 1, 2);
  CAPTURE(in, flushes);
  small_store files;
  if (GENERATE(false, true)) // then RocksDB can move tables without a merge
    fs::remove_all(files.directory);
  record_store records{files.open()};
  auto& store = records.store();
  write_queue(records, in, 0, queue_size, "job");
  if (flushes > 0)
    store.compact();
  purge_queue(records, in);
  if (flushes > 1)
    store.flush();
  // The scans of a snapshot cause no compaction, and a map needs none of them.
  auto skipped = [&] {
    return in == table::timers ? skipped_by_scan(store, in)
                               : skipped_by_scan(*store.snapshot(), in);
  };
  REQUIRE(skipped() == queue_size - 2);
  auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (skipped() > 0 && std::chrono::steady_clock::now() < deadline) {
    store.maintain(false);
    std::this_thread::yield();
  }
  CHECK(skipped() == 0);
}

TEST_CASE("store: only long runs of deleted states or map entries are purges") {
  struct counting_store : storage::memory_store {
    void purged(std::string_view, std::string_view) override { ++purges; }
    int purges = 0;
  };
  auto store = std::make_shared<counting_store>();
  record_store records{store};
  purge_queue(records, table::timers);
  purge_queue(records, table::expiries);
  write_queue(records, table::states, 0, queue_size, "state");
  write_queue(records, table::states, 0, 100, std::nullopt);
  for (troupe::storage::record_store::erasure progress{};
       !records.erase_page(queue_key, progress);)
    continue;
  CHECK(store->purges == 0);
  purge_queue(records, table::states);
  purge_queue(records, table::map_entries);
  CHECK(store->purges == 2);
}

TEST_CASE("store: the compaction of tombstones is bounded") {
  storage::tombstone_ranges ranges;
  auto at = [](int seconds) {
    return storage::tombstone_ranges::time{std::chrono::seconds{seconds}};
  };
  SECTION("to ranges that are scanned repeatedly") {
    for (auto* first : {"b", "a", "c"}) {
      CHECK(!ranges.take_due(at(0)));
      ranges.skipped(first, "d", 1'000'000);
    }
    CHECK(ranges.take_due(at(0)).value().first == "a");
  }
  SECTION("in time") {
    ranges.purged("a", "b");
    ranges.compacted(at(0), at(1));
    CHECK(!ranges.take_due(at(9)));
    CHECK(ranges.take_due(at(10)));
  }
  SECTION("in memory") {
    for (int n = 1000; n < 2000; ++n)
      ranges.purged(std::to_string(n), std::to_string(n) + 'z');
    std::size_t count = 0;
    while (ranges.take_due(at(0)))
      ++count;
    CHECK(count == ranges.ranges_max);
  }
}

} // namespace troupe::test
