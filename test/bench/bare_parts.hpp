#pragma once

// Disks and sockets with nothing between them and the kernel.

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace bare {

template <class T>
T checked(T result, const char* call) {
  if (result < 0)
    throw std::system_error{errno, std::generic_category(), call};
  return result;
}

/// Of zeros that are on the disk, as the files of a log are.
class log_file {
public:
  log_file(const std::filesystem::path& directory, int flags) {
    auto path = (directory / "troupe-bare-XXXXXX").string();
    int plain = checked(::mkstemp(path.data()), "mkstemp");
    std::string zeros(file_bytes, '\0');
    checked(::write(plain, zeros.data(), zeros.size()), "write");
    checked(::fsync(plain), "fsync");
    ::posix_fadvise(plain, 0, 0, POSIX_FADV_DONTNEED);
    fd_ = checked(::open(path.c_str(), O_WRONLY | flags), "open");
    ::close(plain);
    ::unlink(path.c_str());
  }

  int fd() const { return fd_; }

  /// The rows in whole sectors, a MiB at most, and where they are to go.
  std::pair<std::span<const char>, std::size_t> place(std::string_view rows) {
    constexpr std::size_t sector = 512;
    auto bytes = rows.copy(buffer_->bytes, sizeof buffer_->bytes);
    bytes = (bytes + sector - 1) / sector * sector;
    if (at_ + bytes > file_bytes)
      at_ = 0;
    return {{buffer_->bytes, bytes}, std::exchange(at_, at_ + bytes)};
  }
  void write(std::string_view rows) {
    auto [bytes, at] = place(rows);
    checked(::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(at)),
            "pwrite");
  }
  void sync() const { checked(::fdatasync(fd_), "fdatasync"); }

private:
  static constexpr std::size_t file_bytes = 16u << 20;
  struct alignas(4096) pages {
    char bytes[1u << 20];
  };

  int fd_ = -1;
  std::size_t at_ = 0;
  std::unique_ptr<pages> buffer_ = std::make_unique<pages>();
};

inline std::pair<int, int> tcp_pair() {
  int listener = checked(::socket(AF_INET, SOCK_STREAM, 0), "socket");
  sockaddr_in at{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof at;
  auto* address = reinterpret_cast<sockaddr*>(&at);
  checked(::bind(listener, address, size), "bind");
  checked(::listen(listener, 1), "listen");
  checked(::getsockname(listener, address, &size), "getsockname");
  int one = checked(::socket(AF_INET, SOCK_STREAM, 0), "socket");
  checked(::connect(one, address, size), "connect");
  int other = checked(::accept(listener, nullptr, nullptr), "accept");
  ::close(listener);
  for (int on = 1; int fd : {one, other})
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {one, other};
}

} // namespace bare
