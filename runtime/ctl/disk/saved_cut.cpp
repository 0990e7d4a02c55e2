#include <troupe/runtime/ctl/disk/saved_cut.hpp>

#include <cerrno>
#include <filesystem>

#include <troupe/runtime/ctl/disk/disk_refusals.hpp>

namespace troupe::ctl {

std::uint64_t saved_cut::partitions() const {
  std::uint64_t sum = 0;
  for (auto& region : manifest.regions())
    sum += region.files_size();
  return sum;
}

std::uint64_t saved_cut::bytes() const {
  std::uint64_t sum = 0;
  for (auto& region : manifest.regions())
    for (auto& file : region.files())
      sum += file.bytes();
  return sum;
}

void refuse_backup(const std::string& path, const std::string& defect) {
  throw failure{exit_code::refused, path + ' ' + defect,
                "copy the backup again, or use another one"};
}

void check_format(const std::string& path, std::uint32_t found,
                  std::uint32_t newest) {
  if (found > newest)
    throw failure{exit_code::refused,
                  path + " has format " + std::to_string(found),
                  "use the release of troupe that wrote it"};
}

std::unique_ptr<disk::file> open_backup_file(const std::string& path) {
  auto opened = disk::posix_file_system().open(path, disk::open_mode::read);
  if (auto folder = disk::parent_directory(path);
      opened.error == -ENOENT && !std::filesystem::exists(folder))
    throw failure{exit_code::refused, "there is no directory " + folder,
                  "check the path of the backup"};
  if (opened.error == -ENOENT)
    refuse_backup(path, "is missing, so the backup is incomplete");
  if (opened.error != 0)
    refuse(disk::failed_call("open", path, opened.error));
  return std::move(opened.handle);
}

void make_backup_directory(const std::string& path) {
  std::error_code ignored; // the next call reports it
  std::filesystem::create_directories(disk::parent_directory(path), ignored);
  check(disk::make_directory(disk::posix_file_system(), path));
}

} // namespace troupe::ctl
