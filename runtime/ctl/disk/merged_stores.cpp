#include <troupe/runtime/ctl/disk/merged_stores.hpp>

#include <filesystem>
#include <iostream>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/store/partition_image.hpp>
#include <troupe/runtime/store/rocks/rocks_store.hpp>

namespace troupe::ctl {

static void copy_to_log(disk::event_log& log, const storage::record_store& from,
                        partition_key key) {
  auto write = [&](replication::chunked_snapshot& piece) {
    while (!piece.done()) {
      std::string record;
      replication::write(piece.take(), record);
      check(log.append(record));
    }
  };
  each_piece(storage::image_stream{key}.add_records(from.store().snapshot()),
             write, replication::piece_bytes);
}

void check_store(const disk::event_log& log, const std::string& directory) try {
  std::optional<storage::record_store> records;
  for (auto key : log.partitions()) {
    auto chain = log.locate(key);
    if (take(log.checkpoint_base(key, chain)) == 0)
      continue;
    if (!records)
      records.emplace(storage::read_rocks(directory + "/entities"));
    if (!continues(chain.summary, records->applied(key)))
      throw storage::storage_error{
          directory + "/entities does not match the log beside it"};
  }
} catch (const storage::storage_error& error) {
  throw failure{exit_code::refused, error.what(),
                "use a complete copy of that data directory, or leave it out"};
}

void merge_stores(disk::event_log& log,
                  const std::vector<std::string>& directories,
                  const shard_map& map) {
  std::set<partition_key> in_own_store;
  for (auto& directory : directories)
    try {
      if (!std::filesystem::exists(directory + "/entities"))
        continue;
      storage::record_store records{
          storage::read_rocks(directory + "/entities")};
      for (auto key : records.partitions()) {
        auto chain = log.locate(key);
        bool fits = continues(chain.summary, records.applied(key));
        if (fits && &directory == &directories.front())
          in_own_store.insert(key);
        bool is_needed = fits ? !in_own_store.contains(key)
                                    && take(log.checkpoint_base(key, chain)) > 0
                              : records.applied(key) > chain.summary.last();
        if (is_needed && !map.is_deleted(key.region))
          copy_to_log(log, records, key);
      }
    } catch (const storage::storage_error& error) {
      std::cout << error.what() << ". It is not used.\n";
    }
}

} // namespace troupe::ctl
