#pragma once

#include <fcntl.h>
#include <unistd.h>

namespace troupe::http {

/// One that is kept for the moment in which the process has no other.
class spare_descriptor {
public:
  spare_descriptor() = default;
  ~spare_descriptor() { give(); }

  spare_descriptor(const spare_descriptor&) = delete;
  spare_descriptor& operator=(const spare_descriptor&) = delete;

  /// Takes one, unless it has one or there is none.
  void keep() {
    if (fd_ < 0)
      fd_ = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  }

  /// False: it has none.
  bool give() {
    if (fd_ < 0)
      return false;
    ::close(fd_);
    fd_ = -1;
    return true;
  }

private:
  int fd_ = -1;
};

} // namespace troupe::http
