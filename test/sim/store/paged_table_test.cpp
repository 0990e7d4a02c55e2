#include <test/catch.hpp>

#include <deque>
#include <random>

#include <test/entity_store.hpp>
#include <troupe/cluster/entity/store/store.hpp>

using namespace troupe;

// In ascending order, whichever order the scan has.
static auto scanned(entities::store& data, const std::string& from,
                    const std::string& until, bool descends) {
  std::deque<std::pair<const std::string, std::string>> found;
  data.states().scan(
      from, until,
      [&](auto key, auto value) {
        descends ? found.emplace_front(key, value)
                 : found.emplace_back(key, value);
        return true;
      },
      descends ? entities::scan_order::descending
               : entities::scan_order::ascending);
  return found;
}

TEST_CASE("paged table: it equals a std::map while the store lags") {
  std::minstd_rand random{1};
  test::stored_partition stored;
  entities::store data{stored.source.get()};
  std::map<std::string, std::string> expected;
  std::deque<std::string> unapplied;
  std::uint64_t applied = 0;
  auto any_key = [&] {
    return std::to_string(random() % 40).substr(random() % 2);
  };
  for (int step = 0; step < 5000; ++step) {
    data.begin_entry({epoch{1}, applied + unapplied.size() + 1});
    auto key = any_key();
    if (random() % 2 == 0)
      data.states().write(key, expected[key] = std::to_string(step).substr(1));
    else if (expected.erase(key) == 1)
      data.states().write(key, std::nullopt);
    data.writes().touch();
    unapplied.push_back(data.take_writes());
    for (bool applies = random() % 8 == 0;
         applies && unapplied.size() > random() % 4; unapplied.pop_front())
      stored.apply(unapplied.front(), {epoch{1}, ++applied});
    data.evict(random() % 2000);

    key = any_key();
    REQUIRE(data.states().find(key).value_or("none")
            == (expected.contains(key) ? expected[key] : "none"));
    auto found = scanned(data, key, {}, step % 2 == 0);
    REQUIRE(std::equal(found.begin(), found.end(), expected.lower_bound(key),
                       expected.end()));
  }
  for (troupe::storage::record_store::erasure progress{};
       !stored.records.erase_page(stored.key, progress);)
    continue;
  CHECK_THROWS_AS(data.states().find("uncached"), entities::storage_error);
  CHECK_THROWS_AS(data.take_writes(), entities::storage_error);
}

TEST_CASE("paged table: scans jump over erased ranges, and find new records in "
          "them") {
  std::minstd_rand random{1};
  test::stored_partition stored;
  entities::store data{stored.source.get()};
  std::set<std::string> expected;
  auto key_of = [](auto number) { return std::to_string(1000 + number); };
  for (int step = 0; step < 1000; ++step) {
    bool erases = random() % 2 == 0;
    auto first = random() % 500,
         end = first + 1 + random() % 2 * (random() % 100);
    for (auto key = key_of(first); first < end; key = key_of(++first))
      if (!erases)
        data.states().write(*expected.insert(key).first, "");
      else if (expected.erase(key) == 1)
        data.states().write(key, std::nullopt);
    auto from = key_of(random() % 300), until = key_of(300 + random() % 300);
    auto found = scanned(data, from, until, step % 2 == 0);
    REQUIRE(std::equal(found.begin(), found.end(), expected.lower_bound(from),
                       expected.lower_bound(until),
                       [](auto& x, auto& key) { return x.first == key; }));
  }
}

TEST_CASE("paged table: index entries are evicted before states") {
  test::stored_partition stored;
  entities::store data{stored.source.get()};
  data.begin_entry({epoch{1}, 1});
  auto& entries = data.views().records;
  for (int n = 1000; n < 1100; ++n) {
    data.states().write(std::to_string(n), "state");
    entries.write("an index " + std::to_string(n), "");
  }
  stored.apply(data.take_writes(), {epoch{1}, 1});
  data.begin_entry({epoch{1}, 2});

  CHECK(data.evict(entries.cache_bytes() / 2));
  CHECK(entries.cache().size() == 50);
  CHECK(data.states().cache().size() == 100);

  data.evict(entries.cache_bytes() + data.states().cache_bytes() / 2);
  CHECK(entries.cache().size() == 0);
  CHECK(data.states().cache().size() == 50);
}

TEST_CASE("paged table: a mirror's marks are evicted no sooner than states") {
  test::stored_partition stored;
  entities::store data{stored.source.get()};
  data.begin_entry({epoch{1}, 1});
  proto::ViewDefinition definition;
  definition.set_kind(proto::ViewDefinition::KIND_MIRROR);
  definition.set_name("copy");
  auto& mirror = data.views().add(definition);
  for (int n = 1000; n < 1100; ++n) {
    data.states().write(std::to_string(n), "state");
    data.views().mark_changed(mirror, std::to_string(n));
  }
  stored.apply(data.take_writes(), {epoch{1}, 1});
  data.begin_entry({epoch{1}, 2});

  CHECK(data.evict(data.cache_bytes() / 2));
  CHECK(data.views().records.cache().size() == 50);
  CHECK(data.states().cache().size() == 50);
}
