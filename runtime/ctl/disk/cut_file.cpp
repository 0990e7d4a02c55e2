#include <troupe/runtime/ctl/disk/cut_file.hpp>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/runtime/ctl/disk/disk_refusals.hpp>
#include <troupe/runtime/ctl/disk/sha256.hpp>
#include <troupe/runtime/log/crc32c.hpp>

namespace troupe::ctl {

namespace {

constexpr std::uint32_t chain_format = 2;
constexpr std::uint64_t footer_bytes =
    entities::ordered_number_bytes + sha256::digest_bytes;

bool is_consistent(const proto::ChainCut& cut, std::uint64_t data_bytes) {
  auto& regions = cut.manifest().regions();
  for (auto& block : cut.blocks()) {
    if (std::cmp_greater_equal(block.region(), regions.size()))
      return false;
    data_bytes -= block.bytes();
  }
  return data_bytes == 0 && cut.base() > 0 && cut.base() <= cut.number();
}

} // namespace

cut_index read_cut_index(const std::string& path) {
  constexpr std::uint64_t index_bytes_max = 1u << 30;
  auto require = [&](bool holds) {
    if (!holds)
      refuse_backup(path, "is truncated or damaged");
  };
  auto file = open_backup_file(path);
  require(std::cmp_greater_equal(file->size(), footer_bytes));
  cut_index index{{}, {}, static_cast<std::uint64_t>(file->size())};
  auto end = index.file_bytes - footer_bytes;
  auto footer = take(disk::read_fully(*file, path, end, footer_bytes));
  require(footer.size() == footer_bytes);
  auto size = entities::ordered_number<std::uint64_t>(footer);
  require(size <= std::min(end, index_bytes_max));
  auto bytes = take(disk::read_fully(*file, path, end - size, size));
  index.digest = sha256{bytes}.digest();
  require(footer.ends_with(index.digest) && index.cut.ParseFromString(bytes));
  check_format(path, index.cut.manifest().format(), chain_format);
  require(is_consistent(index.cut, end - size));
  return index;
}

std::string read_block(const std::string& path, std::uint64_t offset,
                       std::uint32_t bytes, std::uint32_t checksum) {
  auto block =
      take(disk::read_fully(*open_backup_file(path), path, offset, bytes));
  if (block.size() != bytes || disk::crc32c(0, block) != checksum)
    refuse_backup(path, "is damaged: its checksum differs");
  return block;
}

void cut_writer::add(proto::ChainCut::Block block, std::string_view bytes) {
  block.set_bytes(bytes.size());
  block.set_crc32c(disk::crc32c(0, bytes));
  std::lock_guard guard{mutex_};
  file_.append(bytes);
  *cut_.add_blocks() = std::move(block);
}

void cut_writer::commit() {
  cut_.mutable_manifest()->set_format(chain_format);
  auto bytes = cut_.SerializeAsString();
  file_.append(bytes + entities::ordered_key(std::uint64_t{bytes.size()})
               + sha256{bytes}.digest());
  file_.commit();
}

} // namespace troupe::ctl
