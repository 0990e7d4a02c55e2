#include <troupe/runtime/ctl/store/backup_store.hpp>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>
#include <troupe/runtime/log/file_system.hpp>

namespace troupe::ctl {

namespace {

class local_writer final : public backup_store::writer {
public:
  explicit local_writer(std::string path)
      : file_(std::move(path), 0400, new_file::placing::adds) {}
  void append(std::string_view bytes) override { file_.append(bytes); }
  void commit() override { file_.commit(); }

private:
  new_file file_;
};

class local_store final : public backup_store {
public:
  using backup_store::backup_store;

  bool is_remote() const override { return false; }

  std::vector<stored_file> list_after(const std::string&) override {
    std::vector<std::string> names;
    if (auto error = files_.list(location(), names); error == -ENOENT)
      throw failure{exit_code::refused, "there is no directory " + location(),
                    "check the path of the backup"};
    else if (error != 0)
      refuse(disk::failed_call("list", location(), error));
    std::ranges::sort(names);
    std::vector<stored_file> all;
    for (auto& name : names) {
      std::error_code error; // it is a folder, or has just been deleted
      auto bytes = std::filesystem::file_size(path_of(name), error);
      if (error != std::errc::no_such_file_or_directory)
        all.push_back({std::move(name), error ? 0 : bytes});
    }
    return all;
  }

  bool has(const std::string& name) override {
    std::error_code error; // writing reports any other
    return std::filesystem::exists(path_of(name), error) || error;
  }

  std::string read(const std::string& name, std::uint64_t offset,
                   std::uint64_t bytes) override {
    auto path = path_of(name);
    auto opened = files_.open(path, disk::open_mode::read);
    if (opened.error != 0)
      refuse(disk::failed_call("open", path, opened.error));
    return take(disk::read_fully(*opened.handle, path, offset, bytes));
  }

  void prepare() override {
    std::error_code ignored; // the next call reports it
    std::filesystem::create_directories(disk::parent_directory(location()),
                                        ignored);
    check(disk::make_directory(files_, location()));
  }

  void lock() override {
    auto taken = files_.lock(path_of("lock"));
    if (taken.error == -EWOULDBLOCK)
      throw failure{exit_code::refused,
                    "another follower writes to " + location()};
    if (taken.error != 0)
      refuse(disk::failed_call("lock", location(), taken.error));
    lock_ = std::move(taken.handle);
  }

  std::unique_ptr<writer> create(const std::string& name) override {
    return std::make_unique<local_writer>(path_of(name));
  }

  void sync() override { check(disk::sync_directory(files_, location())); }

  bool remove(const std::string& name) override {
    if (auto error = files_.unlink(path_of(name));
        error != 0 && error != -ENOENT)
      refuse(disk::failed_call("unlink", path_of(name), error));
    return true;
  }

private:
  disk::file_system& files_ = disk::posix_file_system();
  std::unique_ptr<disk::file> lock_;
};

} // namespace

store_ptr open_local_store(std::string directory) {
  return std::make_shared<local_store>(std::move(directory));
}

} // namespace troupe::ctl
