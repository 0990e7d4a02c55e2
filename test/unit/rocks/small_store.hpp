#pragma once

#include <filesystem>
#include <fstream>
#include <map>

#include <test/catch.hpp>
#include <troupe/runtime/store/partition_image.hpp>
#include <troupe/runtime/store/rocks/rocks_files.hpp>
#include <troupe/runtime/store/rocks/rocks_store.hpp>

namespace troupe::test {

namespace fs = std::filesystem;
using record_map = std::map<std::string, std::string>;

record_map scan_all(const storage::ordered_view& view);
std::string content_of(const fs::path& file);
void overwrite(const fs::path& file, std::size_t offset, std::string_view with);

/// A closed store with several tables on each of three levels. Newer levels
/// overwrite and delete records of older ones.
struct small_store {
  /// The last release wrote range deletions, and no checksums of whole files.
  enum class format { current, last_release };
  static constexpr partition_id partitions = 3;
  static partition_key key_of(partition_id p) { return {region_id{1}, p}; }

  explicit small_store(format kind = format::current);
  ~small_store() { fs::remove_all(root); }

  /// Undoes all changes to the files.
  void restore() const;
  std::shared_ptr<storage::ordered_store> open() const {
    return storage::open_rocks(directory, 0);
  }
  std::vector<fs::path> files(std::string_view containing = {}) const;

  fs::path root, directory;
  record_map records;
};

} // namespace troupe::test
