#include <troupe/runtime/ctl/backup/backup_files.hpp>

#include <algorithm>

#include <google/protobuf/util/json_util.h>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/store/read_ahead.hpp>
#include <troupe/runtime/ctl/store/sha256.hpp>

namespace troupe::ctl {

namespace {

constexpr std::uint32_t backup_format = 1;

std::string checksum_of(proto::BackupManifest manifest) {
  manifest.clear_sha256();
  return sha256{deterministic_bytes(manifest)}.hex();
}

std::string name_of(int region, int partition) {
  return std::to_string(region) + '-' + std::to_string(partition) + ".state";
}

std::uint64_t size_of(const backup_store& store,
                      const std::vector<stored_file>& files,
                      const std::string& name) {
  auto found = std::ranges::lower_bound(files, name, {}, &stored_file::name);
  if (found == files.end() || found->name != name)
    refuse_backup(store.path_of(name),
                  "is missing, so the backup is incomplete");
  return found->bytes;
}

void read_state_file(backup_store& store, const stored_file& file,
                     const proto::BackupManifest::File& expected,
                     const piece_sink& sink) {
  auto path = store.path_of(file.name);
  if (file.bytes != expected.bytes())
    refuse_backup(path, "has " + std::to_string(file.bytes)
                            + " bytes instead of "
                            + std::to_string(expected.bytes()));
  auto step = replication::piece_bytes * (store.is_remote() ? 8 : 1);
  sha256 sum;
  auto count = (file.bytes + step - 1) / step;
  read_ahead<std::string> pieces{
      count, store.is_remote() && count > 1 ? nested_reads : 1,
      [&](std::size_t i) {
        return store.read(file.name, i * step,
                          std::min<std::uint64_t>(step, file.bytes - i * step));
      }};
  for (std::size_t i = 0; i < count; ++i) {
    auto piece = pieces.take(i);
    sum.add(piece);
    sink(piece);
  }
  if (sum.hex() != expected.sha256())
    refuse_backup(path, "is damaged: its checksum differs");
}

} // namespace

void backup_files::create() const {
  store_->prepare();
  if (!store_->list().empty())
    throw failure{exit_code::refused,
                  store_->location() + " is not an empty directory",
                  "give each backup a new directory"};
}

proto::BackupManifest::File
backup_files::add(int region, int partition,
                  const std::function<void(const piece_sink&)>& produce) const {
  auto file = store_->create(name_of(region, partition));
  proto::BackupManifest::File written;
  sha256 sum;
  produce([&](std::string_view piece) {
    file->append(piece);
    sum.add(piece);
    written.set_bytes(written.bytes() + piece.size());
  });
  file->commit();
  written.set_sha256(sum.hex());
  return written;
}

void backup_files::finish(proto::BackupManifest manifest) const {
  manifest.set_format(backup_format);
  manifest.set_sha256(checksum_of(manifest));
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = options.preserve_proto_field_names = true;
  std::string text;
  std::ignore = MessageToJsonString(manifest, &text, options);
  store_->sync();
  auto file = store_->create(manifest_name);
  file->append(text);
  file->commit();
  store_->sync();
}

saved_cut backup_files::open(const std::vector<stored_file>& files) const {
  auto path = store_->path_of(manifest_name);
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  proto::BackupManifest manifest;
  auto text =
      store_->read(manifest_name, 0, size_of(*store_, files, manifest_name));
  bool is_json = JsonStringToMessage(text, &manifest, options).ok();
  check_format(path, manifest.format(), backup_format);
  if (!is_json || manifest.sha256() != checksum_of(manifest))
    refuse_backup(path, "is truncated or damaged");
  return {
      manifest,
      [store = store_, files, manifest](int region, int partition, auto& sink) {
        auto name = name_of(region, partition);
        read_state_file(*store, {name, size_of(*store, files, name)},
                        manifest.regions(region).files(partition), sink);
      },
      store_->is_remote() ? nested_reads : 1};
}

} // namespace troupe::ctl
