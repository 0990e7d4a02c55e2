// Damages each block of each file in turn, and uses the store in every way.
#include <thread>

#include <test/tier.hpp>
#include <troupe/cluster/entity/control/pages.hpp>
#include <troupe/cluster/entity/host/host.hpp>

#include "small_store.hpp"

namespace troupe::test {

namespace {

using store_ptr = std::shared_ptr<storage::ordered_store>;

/// The owner of one partition, with an empty cache.
struct cold_owner : entities::host_environment {
  cold_owner(storage::record_store& from, partition_id p)
      : source(from.open(small_store::key_of(p))),
        host(type, {0, source.get(), {.page_records = 7}}, *this) {
    using namespace entities;
    write_list base{true};
    base.put_record(table::base, {}, joined_fields(1, 7));
    host.data().apply(base.take());
  }

  std::string exported() {
    proto::ScanEntities request;
    request.set_records(true);
    request.set_limit(1000);
    request.set_modulus(1);
    return page_of(host.data(), type, {}, request).SerializeAsString();
  }

  /// The log entry with the child's records and the parent's deletions.
  std::string split() {
    host.start(epoch{2}, {{1, 2}, 2, split_phase::switching});
    host.begin_step({});
    host.run_due();
    return host.data().take_writes();
  }

  std::optional<partition_id> locate(entities::target_kind, std::string_view,
                                     std::string_view) override {
    return 0;
  }
  entities::partition_format newest_format() override {
    return entities::partition_format::oldest;
  }
  bool is_out_of_time() override { return false; }
  void handler_failed(std::string_view, std::string_view,
                      std::string_view) override {}

  entities::entity_type type{};
  std::unique_ptr<entities::record_source> source;
  entities::host host;
};

/// False after an error, which must name its cause.
bool succeeds(const std::function<void()>& use) try {
  use();
  return true;
} catch (const storage::storage_error& error) {
  std::string_view text = error.what();
  if (text.find(" damaged") == text.npos && text.find(" format ") == text.npos)
    FAIL("the error does not name the damage: " << text);
  return false;
}

/// The results of the uses that succeed, by name.
record_map use_all(const small_store& files, const store_ptr& store) {
  record_map results;
  auto run = [&](const std::string& name, auto use) {
    succeeds([&] { results.emplace(name, use()); });
  };
  for (auto& record : files.records)
    run("read " + record.first, [&] {
      std::string value;
      return store->get(record.first, value) ? value : "absent";
    });
  run("scan", [&] { return scan_all(*store) == files.records ? "all" : ""; });
  succeeds([&] {
    storage::record_store records{store};
    for (partition_id p = 0; p < files.partitions; ++p) {
      auto name = std::to_string(p);
      run("copy or backup " + name, [&] {
        return storage::image_stream{files.key_of(p)}
            .add_records(store->snapshot())
            .read_all();
      });
      run("export " + name, [&] { return cold_owner{records, p}.exported(); });
      run("split " + name, [&] { return cold_owner{records, p}.split(); });
    }
  });
  return results;
}

/// Calls `check(file)` with one byte flipped at a time. The shortest block of a
/// table has over 16 bytes, and the quick tier hits each data block.
void damage_each_block(const small_store& files,
                       const std::function<void(const fs::path&)>& check) {
  for (auto& file : files.files()) {
    files.restore();
    auto bytes = content_of(file);
    bool is_unread = file.filename().string().starts_with("OPTIONS");
    std::size_t stride = is_unread ? 4096 : by_tier(131, 13);
    for (std::size_t offset = 0; offset < bytes.size(); offset += stride) {
      INFO(file.filename() << " at " << offset);
      files.restore();
      overwrite(file, offset,
                std::string(1, static_cast<char>(bytes[offset] ^ 0x10)));
      check(file);
    }
  }
}

} // namespace

TEST_CASE("store: after any damage, each result is right or names the damage "
          "[INV-STORE-5]") {
  using format = small_store::format;
  auto kind = GENERATE(format::current, format::last_release);
  small_store files{kind};
  auto intact = use_all(files, storage::read_rocks(files.directory));
  REQUIRE(intact.size() == files.records.size() + 1 + 3 * files.partitions);
  REQUIRE(intact.at("scan") == "all");
  REQUIRE(intact.at("split 1").size() > 300);
  int partly_readable = 0, trials = 0;
  damage_each_block(files, [&](const fs::path& file) {
    auto check = [&](const store_ptr& store) {
      auto results = use_all(files, store);
      for (auto& [name, result] : results)
        if (result != intact.at(name))
          FAIL("wrong result: " << name);
      partly_readable += !results.empty() && results != intact;
      return results == intact;
    };
    bool is_reported = !succeeds([&] {
      auto offline = storage::read_rocks(files.directory);
      bool is_whole = check(offline);
      scrub_all(*offline);
      REQUIRE(is_whole);
    });
    if (file.extension() == ".sst" && kind == format::current)
      REQUIRE(is_reported);
    // RocksDB sleeps for a second after a compaction has failed.
    if (++trials % by_tier(23, 7) != 0)
      return;
    succeeds([&] {
      auto store = files.open();
      REQUIRE((check(store) || !store->damage().empty()));
      if (succeeds([&] { store->compact(); }))
        REQUIRE(check(store));
    });
  });
  CHECK(partly_readable > 50);
}

TEST_CASE("store: the scrub finds damage that no read has met") {
  small_store files;
  auto store = files.open();
  store->compact(); // afterwards no background job replaces the files
  scrub_all(*store);
  REQUIRE(store->damage().empty());
  auto file = files.files(GENERATE(".sst", "MANIFEST", "CURRENT")).at(0);
  INFO(file);
  switch (auto size = fs::file_size(file); GENERATE(0, 1, 2)) {
  case 0:
    overwrite(file, size / 2, "damage");
    break;
  case 1:
    fs::resize_file(file, size * 3 / 4);
    break;
  default:
    fs::remove(file);
  }
  CHECK(!succeeds([&] { scrub_all(*store); }));
  CHECK(!store->damage().empty());
}

TEST_CASE("store: it is not reopened from damaged files") {
  small_store files;
  auto store = files.open();
  store->compact();
  auto file = files.files(GENERATE(".sst", "MANIFEST")).back();
  fs::resize_file(file, fs::file_size(file) * 3 / 4);
  CHECK(!succeeds([&] { store->reopen([](auto&) {}); }));
  CHECK(!store->damage().empty());
  CHECK(fs::exists(file));
}

TEST_CASE("store: an unknown format is refused, and the files stay") {
  small_store files;
  auto table = files.files(".sst").at(0);
  auto version_at = fs::file_size(table) - 12;
  overwrite(table, version_at, "\x2a");
  CHECK_THROWS_WITH(files.open(), has_text("cannot read"));
  overwrite(table, version_at, "\x05");
  CHECK(scan_all(*files.open()) == files.records);
}

TEST_CASE("store: a predecessor is readable around a table that cannot open") {
  small_store files;
  auto table = files.files(".sst").at(0);
  if (GENERATE(false, true))
    fs::remove(table);
  else
    overwrite(table, fs::file_size(table) - 512, std::string(512, 'x'));
  auto store = files.open();
  CHECK_THAT(store->damage(), has_text("entities/1 is damaged"));
  store->reset([](auto&) {});
  store = nullptr;
  store = files.open();
  CHECK(scan_all(*store).empty());
  std::string value;
  CHECK(store->predecessors().at(0)->get(files.records.rbegin()->first, value));
  store->discard_predecessors();
  CHECK(!fs::exists(table.parent_path()));
}

TEST_CASE("store: opening removes the range deletions of the last release") {
  small_store files{small_store::format::last_release};
  auto has_range_deletions = [&] {
    return std::ranges::any_of(files.files(".sst"), [](auto& table) {
      return content_of(table).find("range_del") != std::string::npos;
    });
  };
  REQUIRE(has_range_deletions());
  CHECK(scan_all(*files.open()) == files.records);
  CHECK(!has_range_deletions());
}

TEST_CASE("store: erasing a partition frees its space") {
  small_store files;
  storage::record_store records{files.open()};
  auto& store = records.store();
  auto key = files.key_of(files.partitions);
  std::string value(200, 'x');
  for (int n = 0; n < 10'000; ++n)
    records.write(
        key,
        {{records.key_of(key, entities::table::states, std::to_string(n)),
          value}},
        {epoch{1}, 1});
  store.compact();
  REQUIRE(store.statistics().disk_bytes > 2'000'000);
  for (troupe::storage::record_store::erasure progress{};
       !records.erase_page(key, progress);)
    continue;
  CHECK(scan_all(store) == files.records);
  store.maintain(GENERATE(false, true));
  auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (store.statistics().disk_bytes > 100'000
         && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  CHECK(store.statistics().disk_bytes <= 100'000);
}

} // namespace troupe::test
