#include <troupe/runtime/ctl/disk/backup_files.hpp>

#include <filesystem>

#include <boost/algorithm/hex.hpp>
#include <google/protobuf/util/json_util.h>
#include <openssl/sha.h>

#include <troupe/actors/protobuf/fingerprint.hpp>
#include <troupe/runtime/ctl/disk/disk_refusals.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>
#include <troupe/runtime/log/file_system.hpp>

namespace troupe::ctl {

namespace {

constexpr std::uint32_t backup_format = 1;
constexpr mode_t read_only = 0400;

std::string checksum_of(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return boost::algorithm::hex_lower(digest);
}

std::string checksum_of(proto::BackupManifest manifest) {
  manifest.clear_sha256();
  return checksum_of(deterministic_bytes(manifest));
}

[[noreturn]] void refuse_backup(const std::string& path,
                                const std::string& defect) {
  throw failure{exit_code::refused, path + ' ' + defect,
                "copy the backup again, or use another one"};
}

std::string read_backup_file(const std::string& path) {
  if (std::error_code error; !std::filesystem::exists(path, error) && !error)
    refuse_backup(path, "is missing, so the backup is incomplete");
  return take(disk::read_file(disk::posix_file_system(), path));
}

} // namespace

std::string backup_files::path_of(int region, int partition) const {
  return directory_ + '/' + std::to_string(region) + '-'
         + std::to_string(partition) + ".state";
}

backup_files backup_files::create(const std::string& directory) {
  std::error_code ignored; // the next call reports it
  std::filesystem::create_directories(disk::parent_directory(directory),
                                      ignored);
  check(disk::make_directory(disk::posix_file_system(), directory));
  if (std::error_code error; !std::filesystem::is_empty(directory, error))
    throw failure{exit_code::refused, directory + " is not an empty directory",
                  "give each backup a new directory"};
  return backup_files{directory};
}

void backup_files::add(std::string_view state) {
  auto number = manifest.regions_size() - 1;
  auto& region = *manifest.mutable_regions(number);
  write_new_file(path_of(number, region.files_size()), state, read_only);
  auto& file = *region.add_files();
  file.set_bytes(state.size());
  file.set_sha256(checksum_of(state));
  ++partitions_;
  bytes_ += state.size();
}

void backup_files::finish() {
  manifest.set_format(backup_format);
  manifest.set_sha256(checksum_of(manifest));
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = options.preserve_proto_field_names = true;
  std::string text;
  std::ignore = MessageToJsonString(manifest, &text, options);
  check(disk::sync_directory(disk::posix_file_system(), directory_));
  write_new_file(directory_ + "/manifest.json", text, read_only);
  check(disk::sync_directory(disk::posix_file_system(), directory_));
  read_manifest();
}

void backup_files::read_manifest() {
  auto path = directory_ + "/manifest.json";
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  manifest.Clear();
  bool is_json =
      JsonStringToMessage(read_backup_file(path), &manifest, options).ok();
  if (manifest.format() > backup_format)
    throw failure{exit_code::refused,
                  path + " has format " + std::to_string(manifest.format()),
                  "use the release of troupe that wrote it"};
  if (!is_json || manifest.sha256() != checksum_of(manifest))
    refuse_backup(path, "is truncated or damaged");
}

std::string backup_files::read(int region, int partition) const {
  auto& file = manifest.regions(region).files(partition);
  auto path = path_of(region, partition);
  auto state = read_backup_file(path);
  if (state.size() != file.bytes())
    refuse_backup(path, "has " + std::to_string(state.size())
                            + " bytes instead of "
                            + std::to_string(file.bytes()));
  if (checksum_of(state) != file.sha256())
    refuse_backup(path, "is damaged: its checksum differs");
  return state;
}

backup_files backup_files::verify(const std::string& directory) {
  backup_files files{directory};
  files.read_manifest();
  for (int region = 0; region < files.manifest.regions_size(); ++region)
    for (int p = 0; p < files.manifest.regions(region).files_size(); ++p) {
      files.bytes_ += files.read(region, p).size();
      ++files.partitions_;
    }
  return files;
}

} // namespace troupe::ctl
