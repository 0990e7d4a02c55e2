#include "small_store.hpp"

#include <rocksdb/table.h>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/runtime/store/memory_store.hpp>
#include <troupe/runtime/store/rocks/rocks_options.hpp>

namespace troupe::test {

record_map scan_all(const storage::ordered_view& view) {
  record_map all;
  view.scan("", "\xff", [&](auto key, auto value) {
    return all.emplace(key, value).second;
  });
  return all;
}

std::string content_of(const fs::path& file) {
  std::ifstream in{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

void overwrite(const fs::path& file, std::size_t offset,
               std::string_view with) {
  std::fstream{file}.seekp(static_cast<std::streamoff>(offset)) << with;
}

static std::unique_ptr<rocksdb::DB> create(const fs::path& folder,
                                           small_store::format kind) {
  auto options = storage::rocks_options(0);
  options.memtable_insert_with_hint_prefix_extractor.reset(); // see its comment
  options.create_if_missing = options.disable_auto_compactions = true;
  auto& tables =
      *options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  tables.block_size = 256;
  tables.metadata_block_size = 64;
  if (kind == small_store::format::last_release) {
    tables.partition_filters = false;
    options.file_checksum_gen_factory = nullptr;
  }
  fs::create_directories(folder);
  std::unique_ptr<rocksdb::DB> db;
  REQUIRE(open_files(options, folder, storage::rocks_access::write, db).ok());
  return db;
}

static void flush_to(rocksdb::DB& db, int level) {
  REQUIRE(db.Flush({}).ok());
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kNoCompression;
  options.output_file_size_limit = level == 6 ? 1200 : 500;
  if (level > 0)
    REQUIRE(db.CompactFiles(options, {storage::tables_of(db).at(0).name}, level)
                .ok());
}

small_store::small_store(format kind) {
  // In memory if possible, because each opening syncs several files.
  std::string name =
      (::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : fs::temp_directory_path())
      / "troupe-store-XXXXXX";
  REQUIRE(::mkdtemp(name.data()));
  root = name;
  directory = root / "entities";
  auto db = create(root / "original/1", kind);
  rocksdb::WriteOptions no_log;
  no_log.disableWAL = true;
  auto record_key = [](int n) {
    return storage::record_store::key_of(
        key_of(n / 30), entities::table::states, std::to_string(100 + n));
  };
  storage::record_store positions{std::make_shared<storage::memory_store>()};
  for (partition_id p = 0; p < partitions; ++p)
    positions.write(key_of(p), {}, {epoch{1}, 7});
  for (auto& [key, value] : records = scan_all(positions.store()))
    REQUIRE(db->Put(no_log, key, value).ok());
  for (auto [level, stride] : {std::pair{6, 1}, {5, 2}, {0, 7}, {0, 11}}) {
    for (int n = 0; n < 90; n += stride)
      if (auto key = record_key(n); stride > 1 && n % 5 == 0) {
        records.erase(key);
        REQUIRE(db->Delete(no_log, key).ok());
      } else {
        records[key] = std::string(40, static_cast<char>('a' + stride));
        REQUIRE(db->Put(no_log, key, records[key]).ok());
      }
    if (level == 5 && kind == format::last_release) {
      auto from = record_key(33), until = record_key(47);
      records.erase(records.lower_bound(from), records.lower_bound(until));
      REQUIRE(
          db->DeleteRange(no_log, db->DefaultColumnFamily(), from, until).ok());
    }
    flush_to(*db, level);
  }
  for (int level : {0, 5, 6})
    REQUIRE(std::ranges::count(storage::tables_of(*db), level,
                               &rocksdb::LiveFileMetaData::level)
            > 1);
  db.reset();
  restore();
}

void small_store::restore() const {
  fs::remove_all(directory);
  fs::copy(root / "original", directory, fs::copy_options::recursive);
}

std::vector<fs::path> small_store::files(std::string_view containing) const {
  std::vector<fs::path> all;
  for (auto& one : fs::directory_iterator{directory / "1"})
    if (one.path().filename().string().find(containing) != std::string::npos)
      all.push_back(one.path());
  std::ranges::sort(all);
  return all;
}

} // namespace troupe::test
