#include <troupe/runtime/log/temporary_directory.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include <troupe/runtime/log/file_system.hpp>

namespace troupe::disk {

namespace {

constexpr std::string_view form = "troupe-temporary-XXXXXX";

bool is_temporary(const std::filesystem::path& path) {
  auto name = path.filename().string();
  struct stat found {};
  return name.size() == form.size()
         && name.starts_with(form.substr(0, form.find('X')))
         && ::lstat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode)
         && found.st_uid == ::geteuid();
}

// A node takes the lock before it writes its identity: without that file it may
// be about to take it.
void remove_if_left(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(path / "identity", ignored))
    return;
  if (auto held = posix_file_system().lock(path / "LOCK"); held.error == 0)
    std::filesystem::remove_all(path, ignored);
}

} // namespace

result<std::string> make_temporary_directory() {
  std::error_code error;
  auto in = std::filesystem::temp_directory_path(error);
  if (error)
    return refusal{errc::not_found,
                   "no directory for temporary files: " + error.message()};
  std::vector<std::string> names;
  if (posix_file_system().list(in, names) == 0)
    for (auto& name : names)
      if (is_temporary(in / name))
        remove_if_left(in / name);
  auto path = (in / form).string();
  if (::mkdtemp(path.data()) == nullptr)
    return failed_call("mkdtemp", in, -errno);
  return path;
}

} // namespace troupe::disk
