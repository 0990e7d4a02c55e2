#include <troupe/runtime/ctl/backup/cut_file.hpp>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/runtime/ctl/store/sha256.hpp>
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

cut_reader::cut_reader(backup_store& store, stored_file file, purpose why)
    : store_(store), file_(std::move(file)), end_offset_(file_.bytes) {
  constexpr std::uint64_t small_bytes = 8u << 20, index_bytes = 64u << 10;
  if (!store.is_remote())
    return;
  end_offset_ = why == purpose::data && file_.bytes <= small_bytes
                    ? 0
                    : file_.bytes - std::min(file_.bytes, index_bytes);
  end_ = store.read(file_.name, end_offset_, file_.bytes - end_offset_);
}

std::string cut_reader::read(std::uint64_t offset, std::uint64_t bytes) const {
  if (offset < end_offset_)
    return store_.read(file_.name, offset, bytes);
  return end_.substr(std::min<std::uint64_t>(offset - end_offset_, end_.size()),
                     bytes);
}

cut_index cut_reader::index() const {
  constexpr std::uint64_t index_bytes_max = 1u << 30;
  auto path = store_.path_of(file_.name);
  auto require = [&](bool holds) {
    if (!holds)
      refuse_backup(path, "is truncated or damaged");
  };
  require(file_.bytes >= footer_bytes);
  cut_index index{{}, {}, file_.bytes};
  auto end = file_.bytes - footer_bytes;
  auto footer = read(end, footer_bytes);
  require(footer.size() == footer_bytes);
  auto size = entities::ordered_number<std::uint64_t>(footer);
  require(size <= std::min(end, index_bytes_max));
  auto bytes = read(end - size, size);
  index.digest = sha256{bytes}.digest();
  require(footer.ends_with(index.digest) && index.cut.ParseFromString(bytes));
  check_format(path, index.cut.manifest().format(), chain_format);
  require(is_consistent(index.cut, end - size));
  return index;
}

std::string cut_reader::block(std::uint64_t offset, std::uint32_t bytes,
                              std::uint32_t checksum) const {
  return checked_block(store_.path_of(file_.name), read(offset, bytes), bytes,
                       checksum);
}

std::string checked_block(const std::string& path, std::string block,
                          std::uint32_t bytes, std::uint32_t checksum) {
  if (block.size() != bytes || disk::crc32c(0, block) != checksum)
    refuse_backup(path, "is damaged: its checksum differs");
  return block;
}

void cut_writer::add(proto::ChainCut::Block block, std::string_view bytes) {
  block.set_bytes(bytes.size());
  block.set_crc32c(disk::crc32c(0, bytes));
  std::lock_guard guard{mutex_};
  file_->append(bytes);
  index_.file_bytes += bytes.size();
  *index_.cut.add_blocks() = std::move(block);
}

cut_index cut_writer::commit() {
  index_.cut.mutable_manifest()->set_format(chain_format);
  auto bytes = index_.cut.SerializeAsString();
  index_.digest = sha256{bytes}.digest();
  index_.file_bytes += bytes.size() + footer_bytes;
  file_->append(bytes + entities::ordered_key(std::uint64_t{bytes.size()})
                + index_.digest);
  file_->commit();
  store_.sync(); // [INV-STORE-9]
  return std::move(index_);
}

} // namespace troupe::ctl
