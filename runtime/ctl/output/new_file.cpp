#include <troupe/runtime/ctl/output/new_file.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::ctl {

void write_new_file(const std::string& path, std::string_view bytes,
                    mode_t mode) {
  auto part = path + ".new";
  ::unlink(part.c_str()); // of a run that was killed
  int fd = ::open(part.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  int error = fd < 0 ? errno : 0;
  while (error == 0 && !bytes.empty()) {
    auto n = ::write(fd, bytes.data(), bytes.size());
    if (n >= 0)
      bytes.remove_prefix(static_cast<std::size_t>(n));
    else if (errno != EINTR)
      error = errno;
  }
  if (error == 0 && ::fsync(fd) != 0)
    error = errno;
  if (fd >= 0)
    ::close(fd);
  if (error == 0 && std::rename(part.c_str(), path.c_str()) != 0)
    error = errno;
  if (error == 0)
    return;
  if (fd >= 0)
    ::unlink(part.c_str());
  throw failure{
      exit_code::refused, "cannot write " + path + ": " + std::strerror(error),
      "free disk space there, or name a directory that you may write to"};
}

} // namespace troupe::ctl
