#include <troupe/runtime/ctl/disk/backup_files.hpp>

#include <filesystem>

#include <google/protobuf/util/json_util.h>

#include <troupe/actors/protobuf/fingerprint.hpp>
#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/disk/disk_refusals.hpp>
#include <troupe/runtime/ctl/disk/sha256.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>

namespace troupe::ctl {

namespace {

constexpr std::uint32_t backup_format = 1;

std::string checksum_of(proto::BackupManifest manifest) {
  manifest.clear_sha256();
  return sha256{deterministic_bytes(manifest)}.hex();
}

void read_state_file(const std::string& path,
                     const proto::BackupManifest::File& expected,
                     const piece_sink& sink) {
  auto file = open_backup_file(path);
  if (std::cmp_not_equal(file->size(), expected.bytes()))
    refuse_backup(path, "has " + std::to_string(file->size())
                            + " bytes instead of "
                            + std::to_string(expected.bytes()));
  sha256 sum;
  for (std::uint64_t offset = 0; offset < expected.bytes();
       offset += replication::piece_bytes) {
    auto piece = take(
        disk::read_fully(*file, path, offset,
                         std::min<std::uint64_t>(replication::piece_bytes,
                                                 expected.bytes() - offset)));
    sum.add(piece);
    sink(piece);
  }
  if (sum.hex() != expected.sha256())
    refuse_backup(path, "is damaged: its checksum differs");
}

} // namespace

std::string backup_files::path_of(int region, int partition) const {
  return directory_ + '/' + std::to_string(region) + '-'
         + std::to_string(partition) + ".state";
}

void backup_files::create() const {
  make_backup_directory(directory_);
  if (std::error_code error; !std::filesystem::is_empty(directory_, error))
    throw failure{exit_code::refused, directory_ + " is not an empty directory",
                  "give each backup a new directory"};
}

proto::BackupManifest::File
backup_files::add(int region, int partition,
                  const std::function<void(const piece_sink&)>& produce) const {
  new_file file{path_of(region, partition), backup_file_mode};
  proto::BackupManifest::File written;
  sha256 sum;
  produce([&](std::string_view piece) {
    file.append(piece);
    sum.add(piece);
    written.set_bytes(written.bytes() + piece.size());
  });
  file.commit();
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
  check(disk::sync_directory(disk::posix_file_system(), directory_));
  write_new_file(directory_ + "/manifest.json", text, backup_file_mode);
  check(disk::sync_directory(disk::posix_file_system(), directory_));
}

saved_cut backup_files::open() const {
  auto path = directory_ + "/manifest.json";
  open_backup_file(path);
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  proto::BackupManifest manifest;
  bool is_json = JsonStringToMessage(
                     take(disk::read_file(disk::posix_file_system(), path)),
                     &manifest, options)
                     .ok();
  check_format(path, manifest.format(), backup_format);
  if (!is_json || manifest.sha256() != checksum_of(manifest))
    refuse_backup(path, "is truncated or damaged");
  return {manifest, [*this, manifest](int region, int partition, auto& sink) {
            read_state_file(path_of(region, partition),
                            manifest.regions(region).files(partition), sink);
          }};
}

} // namespace troupe::ctl
