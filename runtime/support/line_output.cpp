#include <troupe/runtime/support/line_output.hpp>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe {

namespace {

constexpr auto patience = std::chrono::seconds{1};

std::uint64_t lines_of(std::string_view bytes) {
  return static_cast<std::uint64_t>(
      std::count(bytes.begin(), bytes.end(), '\n'));
}

} // namespace

line_output::line_output(int fd,
                         std::function<std::string(std::uint64_t)> notice,
                         std::size_t bytes_max)
    : fd_(fd), notice_(std::move(notice)), bytes_max_(bytes_max) {
}

void line_output::put(std::string_view line) {
  std::lock_guard guard{mutex_};
  if (!runs_) {
    try {
      std::thread{[this] { run(); }}.detach();
      runs_ = true;
    } catch (const std::system_error&) { // no thread to be had now
    }
  }
  // What comes after a dropped one is dropped too, until the thread takes what
  // was before: so the notice stands where lines are missing.
  if (!runs_ || missing_behind_ > 0
      || waiting_.size() + line.size() > bytes_max_) {
    ++dropped_;
    ++missing_behind_;
  } else {
    waiting_ += line;
  }
  work_.notify_one();
}

void line_output::flush() {
  std::unique_lock guard{mutex_};
  if (stuck_)
    return;
  auto done = [this] {
    return !writes_ && waiting_.empty() && missing_behind_ == 0;
  };
  stuck_ = runs_ && !written_.wait_for(guard, patience, done);
}

std::uint64_t line_output::dropped() const {
  std::lock_guard guard{mutex_};
  return dropped_;
}

void line_output::run() {
  name_thread("troupe.output");
  // Pending for ever in this thread, and nobody's concern.
  sigset_t pipe;
  ::sigemptyset(&pipe);
  ::sigaddset(&pipe, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
  std::unique_lock guard{mutex_};
  for (bool gone = false;;) {
    work_.wait(guard, [&] {
      return !waiting_.empty() || missing_behind_ > 0
             || (missing_before_ > 0 && !gone);
    });
    auto bytes = std::exchange(waiting_, {});
    auto before = missing_before_;
    auto behind = std::exchange(missing_behind_, 0);
    writes_ = true;
    guard.unlock();
    if (before > 0 && write(notice_(before)) == 0)
      before = 0;
    auto lost = before > 0 ? lines_of(bytes) : write(bytes);
    gone = before + lost > 0;
    guard.lock();
    writes_ = stuck_ = false;
    dropped_ += lost;
    missing_before_ = before + lost + behind;
    written_.notify_all();
  }
}

// How many lines did not get through.
std::uint64_t line_output::write(std::string_view bytes) const {
  while (!bytes.empty()) {
    auto n = ::write(fd_, bytes.data(), bytes.size());
    if (n >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(n));
    } else if (errno == EAGAIN) { // somebody made it so, perhaps a shell
      pollfd room{fd_, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return std::max<std::uint64_t>(1, lines_of(bytes));
    }
  }
  return 0;
}

} // namespace troupe
