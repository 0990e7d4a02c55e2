#pragma once

#include <mutex>

#include <troupe/runtime/ctl/backup/saved_cut.hpp>
#include <troupe/runtime/ctl/store/backup_store.hpp>

namespace troupe::ctl {

/// The index of one file of a chain. The file has blocks, a ChainCut, its size
/// in eight bytes, and its SHA-256.
struct cut_index {
  proto::ChainCut cut;
  std::string digest;
  std::uint64_t file_bytes = 0;
};

/// Reads one such file. From object storage, it fetches a small one at once,
/// and of any other the end.
///
/// Errors: throws `failure`, naming the file.
class cut_reader {
public:
  enum class purpose { index, data };

  cut_reader(backup_store& store, stored_file file,
             purpose why = purpose::index);

  cut_index index() const;
  std::string block(std::uint64_t offset, std::uint32_t bytes,
                    std::uint32_t checksum) const;
  /// Null unless the file was fetched.
  const std::string* contents() const {
    return !end_.empty() && end_offset_ == 0 ? &end_ : nullptr;
  }

private:
  std::string read(std::uint64_t offset, std::uint64_t bytes) const;

  backup_store& store_;
  const stored_file file_;
  std::uint64_t end_offset_; // of what was fetched
  std::string end_;
};

/// Returns the block if it is intact, and otherwise throws `failure`.
std::string checked_block(const std::string& path, std::string block,
                          std::uint32_t bytes, std::uint32_t checksum);

/// Writes one such file, which appears only when it is complete.
///
/// Threads: any may `add`.
class cut_writer {
public:
  cut_writer(backup_store& store, const std::string& name, proto::ChainCut cut)
      : store_(store),
        file_(store.create(name)),
        index_{std::move(cut), {}, 0} {}

  /// Fills in the block's size and checksum.
  void add(proto::ChainCut::Block block, std::string_view bytes);
  cut_index commit();

private:
  backup_store& store_;
  std::mutex mutex_;
  std::unique_ptr<backup_store::writer> file_;
  cut_index index_;
};

} // namespace troupe::ctl
