#include <troupe/runtime/store/rocks/rocks_options.hpp>

#include <algorithm>

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

namespace troupe::storage {

namespace {

constexpr int rocks_version =
    ROCKSDB_MAJOR * 10000 + ROCKSDB_MINOR * 100 + ROCKSDB_PATCH;
static_assert(rocks_version < 80100 || rocks_version >= 80303,
              "the compactions of RocksDB 8.1 to 8.3.2 silently drop records "
              "after a read error: use another version");

// RocksDB's log would contain users' keys.
struct silent_logger final : rocksdb::Logger {
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

// Old edits contain erased keys. Newer versions raise the limit by default.
void keep_one_edit_per_manifest(auto& options) {
  options.max_manifest_file_size = 1;
  if constexpr (requires { options.max_manifest_space_amp_pct; })
    options.max_manifest_space_amp_pct = 0;
}

} // namespace

rocksdb::Options rocks_options(std::size_t memory) {
  rocksdb::BlockBasedTableOptions tables;
  tables.block_cache =
      rocksdb::NewLRUCache(std::max<std::size_t>(memory / 2, 1u << 20), 2);
  tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  tables.format_version = 5; // so that an older RocksDB can read the files
  // Indexes and filters are paged through the cache. Every read probes all of
  // level 0, so its pages are pinned, as are the unpaged filters of old files.
  tables.cache_index_and_filter_blocks = true;
  tables.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  tables.partition_filters = true;
  auto& pinning = tables.metadata_cache_options;
  pinning.partition_pinning = rocksdb::PinningTier::kFlushedAndSimilar;
  pinning.unpartitioned_pinning = rocksdb::PinningTier::kAll;

  rocksdb::Options options;
  options.table_factory.reset(NewBlockBasedTableFactory(tables));
  options.write_buffer_size = std::max<std::size_t>(memory / 4, 4u << 20);
  options.memtable_prefix_bloom_size_ratio = 0.02;
  options.memtable_whole_key_filtering = true;
  options.allow_concurrent_memtable_write = false;
  // Batches are sorted, so each insertion searches from the previous one. In
  // RocksDB 7.8, this corrupts a memtable that gets a range deletion.
  options.memtable_insert_with_hint_prefix_extractor.reset(
      rocksdb::NewCappedPrefixTransform(1));
  options.level_compaction_dynamic_level_bytes = true;
  options.level0_file_num_compaction_trigger = 8;
  options.max_background_jobs = 3; // one flush and two compactions
  options.compression = rocksdb::kNoCompression;
  options.file_checksum_gen_factory =
      rocksdb::GetFileChecksumGenCrc32cFactory();
  options.bytes_per_sync = 1u << 20; // one large sync would delay the logs
  options.allow_fallocate = false;
  keep_one_edit_per_manifest(options);
  options.stats_dump_period_sec = options.stats_persist_period_sec = 0;
  options.info_log = std::make_shared<silent_logger>();
  return options;
}

// Reads still verify checksums, and fail if they need a damaged table.
rocksdb::Options for_reading(rocksdb::Options options) {
  options.paranoid_checks = false;
  options.max_open_files = 256; // otherwise it needs all of them at once
  options.skip_stats_update_on_db_open = true;
  return options;
}

} // namespace troupe::storage
