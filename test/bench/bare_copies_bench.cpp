// The machine's limit for one durable event at a time: sockets and disks with
// nothing behind them.
//
//   bench_bare_copies [DIRECTORY]
//
// As in bench_durable, two of three requests go to another node. That sends to
// two keepers, writes its own copy, and answers when they have written theirs.
// Each node is one thread that waits for its disk. Rounds of that alternate
// with rounds of one fdatasync.
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

constexpr std::size_t nodes = 3;
constexpr std::size_t file_bytes = 4u << 20;
constexpr std::size_t page_bytes = 4096;
constexpr std::size_t sector_bytes = 512;

template <class T>
T checked(T result, const char* call) {
  if (result < 0)
    throw std::system_error{errno, std::generic_category(), call};
  return result;
}

// Of zeros that are on the disk, as the files of a log are.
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

  void write(std::size_t bytes) {
    alignas(page_bytes) static const std::array<char, page_bytes> page{'x'};
    checked(::pwrite(fd_, page.data(), bytes, static_cast<off_t>(at_)),
            "pwrite");
    at_ = (at_ + bytes) % file_bytes;
  }
  void sync() const { checked(::fdatasync(fd_), "fdatasync"); }

private:
  int fd_ = -1;
  std::size_t at_ = 0;
};

std::pair<int, int> tcp_pair() {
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

enum class word : char { request, row, kept, answer };
using frame = std::array<word, 100>;

void say(int to, word what) {
  frame bytes{what};
  checked(::send(to, bytes.data(), bytes.size(), 0), "send");
}

struct bare_node {
  log_file log;
  std::vector<pollfd> peers = {};

  void record() {
    for (auto& one : peers)
      say(one.fd, word::row);
    log.write(sector_bytes);
    for (std::size_t i = 0; i < peers.size(); ++i)
      serve_until(word::kept);
  }

  void serve_until(word awaited) {
    for (frame got{};;) {
      checked(::poll(peers.data(), peers.size(), -1), "poll");
      int from = std::ranges::find_if(peers, &pollfd::revents)->fd;
      checked(::recv(from, got.data(), got.size(), MSG_WAITALL), "recv");
      if (got[0] == awaited)
        return;
      if (got[0] == word::row)
        log.write(sector_bytes);
      else
        record();
      say(from, got[0] == word::row ? word::kept : word::answer);
    }
  }
};

double median(std::vector<double> all) {
  std::ranges::sort(all);
  return all[all.size() / 2];
}

template <class F>
double median_us(F f) {
  std::vector<double> all;
  for (std::size_t i = 0; i < 600; ++i) {
    auto began = std::chrono::steady_clock::now();
    f(i);
    std::chrono::duration<double, std::micro> took =
        std::chrono::steady_clock::now() - began;
    all.push_back(took.count());
  }
  return median(std::move(all));
}

void measure(const std::filesystem::path& directory) {
  std::vector<bare_node> all;
  all.reserve(nodes);
  for (std::size_t i = 0; i < nodes; ++i) {
    all.push_back({{directory, O_DIRECT | O_DSYNC}});
    for (std::size_t j = 0; j < i; ++j) {
      auto [one, other] = tcp_pair();
      all[i].peers.push_back({one, POLLIN, 0});
      all[j].peers.push_back({other, POLLIN, 0});
    }
  }
  for (std::size_t i = 1; i < nodes; ++i)
    std::thread{[&node = all[i]] { node.serve_until(word::answer); }}.detach();
  log_file plain{directory, 0};
  std::vector<double> events, syncs, ratios;
  for (int round = 0; round < 21; ++round) {
    syncs.push_back(median_us([&](std::size_t) {
      plain.write(page_bytes);
      plain.sync();
    }));
    events.push_back(median_us([&first = all[0]](std::size_t i) {
      if (i % nodes == 0)
        return first.record();
      say(first.peers[i % nodes - 1].fd, word::request);
      first.serve_until(word::answer);
    }));
    ratios.push_back(events.back() / syncs.back());
  }
  std::cout << "p50 " << median(events) << " us, one fdatasync "
            << median(syncs) << " us: " << median(ratios) << " times\n"
            << std::flush;
  std::_Exit(0); // the others wait for ever
}

} // namespace

int main(int argc, char** argv) try {
  measure(argc > 1 ? argv[1] : std::filesystem::temp_directory_path());
} catch (const std::exception& why) {
  std::cerr << why.what() << '\n';
  return 1;
}
