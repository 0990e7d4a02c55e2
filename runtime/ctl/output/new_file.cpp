#include <troupe/runtime/ctl/output/new_file.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::ctl {

new_file::new_file(std::string path, mode_t mode, placing how)
    : path_(std::move(path)) {
  if (how == placing::adds && ::access("/proc/self/fd", X_OK) == 0)
    fd_ = ::open(std::filesystem::path{path_}.parent_path().c_str(),
                 O_WRONLY | O_TMPFILE | O_CLOEXEC, mode);
  is_unnamed_ = fd_ >= 0;
  if (is_unnamed_)
    return;
  ::unlink(part_.c_str()); // of a run that was killed
  fd_ = ::open(part_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  check(fd_ >= 0);
}

new_file::~new_file() {
  ::close(fd_);
  ::unlink(part_.c_str());
}

void new_file::append(std::string_view bytes) {
  constexpr std::size_t large_bytes = 256u << 10;
  bool is_large = bytes.size() >= large_bytes;
  while (!bytes.empty())
    if (auto n = ::write(fd_, bytes.data(), bytes.size()); n >= 0)
      bytes.remove_prefix(static_cast<std::size_t>(n));
    else
      check(errno == EINTR);
  if (is_large) // one large sync would delay a node that shares the disk
    ::sync_file_range(fd_, 0, 0, SYNC_FILE_RANGE_WRITE);
}

void new_file::commit() {
  check(::fsync(fd_) == 0);
  auto unnamed = "/proc/self/fd/" + std::to_string(fd_);
  check(is_unnamed_ ? ::linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD,
                               path_.c_str(), AT_SYMLINK_FOLLOW)
                          == 0
                    : std::rename(part_.c_str(), path_.c_str()) == 0);
}

void new_file::check(bool has_worked) const {
  if (auto error = errno; !has_worked)
    throw failure{
        exit_code::refused,
        "cannot write " + path_ + ": " + std::strerror(error),
        "free disk space there, or name a directory that you may write to"};
}

void write_new_file(const std::string& path, std::string_view bytes,
                    mode_t mode) {
  new_file file{path, mode};
  file.append(bytes);
  file.commit();
}

} // namespace troupe::ctl
