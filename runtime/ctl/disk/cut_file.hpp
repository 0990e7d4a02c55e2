#pragma once

#include <mutex>

#include <troupe/runtime/ctl/disk/saved_cut.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>

namespace troupe::ctl {

/// The index of one file of a chain. The file has blocks, a ChainCut, its size
/// in eight bytes, and its SHA-256.
struct cut_index {
  proto::ChainCut cut;
  std::string digest;
  std::uint64_t file_bytes = 0;
};

/// These two throw `failure`, naming the file.
cut_index read_cut_index(const std::string& path);
std::string read_block(const std::string& path, std::uint64_t offset,
                       std::uint32_t bytes, std::uint32_t checksum);

/// Writes one such file, which appears only when it is complete.
///
/// Threads: any may `add`.
class cut_writer {
public:
  cut_writer(const std::string& path, proto::ChainCut cut)
      : file_(path, backup_file_mode), cut_(std::move(cut)) {}

  /// Fills in the block's size and checksum.
  void add(proto::ChainCut::Block block, std::string_view bytes);
  void commit();

private:
  std::mutex mutex_;
  new_file file_;
  proto::ChainCut cut_;
};

} // namespace troupe::ctl
