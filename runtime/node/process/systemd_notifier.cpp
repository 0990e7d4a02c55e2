#include <troupe/runtime/node/process/systemd_notifier.hpp>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <cstdlib>
#include <utility>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/support/one_line.hpp>

namespace troupe {

namespace {

std::string systemd_variable(const char* name) {
  auto* value = std::getenv(name);
  return value ? value : "";
}

std::chrono::microseconds watchdog_timeout() {
  auto process = systemd_variable("WATCHDOG_PID");
  if (!process.empty() && process != std::to_string(::getpid()))
    return {};
  return std::chrono::microseconds{
      std::strtoll(systemd_variable("WATCHDOG_USEC").c_str(), nullptr, 10)};
}

} // namespace

systemd_notifier::systemd_notifier(std::function<service_state()> read_state)
    : read_state_(std::move(read_state)),
      path_(systemd_variable("NOTIFY_SOCKET")),
      watchdog_(watchdog_timeout()) {
  using namespace std::chrono_literals;
  if (path_.empty() || path_.size() > sizeof(sockaddr_un::sun_path))
    return;
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  auto period = std::clamp<std::chrono::microseconds>(
      watchdog_ > 0s ? watchdog_ / 3 : 1s, 1ms, 1s);
  thread_ = std::jthread{[this, period](const std::stop_token& stop) {
    name_thread("troupe.systemd");
    for (std::condition_variable_any timer; !stop.stop_requested();) {
      report();
      std::unique_lock guard{mutex_};
      timer.wait_for(guard, stop, period, [] { return false; });
    }
  }};
}

systemd_notifier::~systemd_notifier() {
  thread_ = {};
  if (socket_ >= 0)
    ::close(socket_);
}

// Each report is complete, so that the next one replaces a lost one.
void systemd_notifier::report() {
  using stage = service_state::stage;
  if (socket_ < 0)
    return;
  std::lock_guard guard{mutex_};
  auto state = read_state_();
  auto message = "STATUS=" + one_line(state.status.substr(0, 900));
  if (state.now != stage::starting)
    message += state.now == stage::running ? "\nREADY=1" : "\nSTOPPING=1";
  if (state.is_alive && watchdog_.count() > 0)
    message += "\nWATCHDOG=1";
  if (state.is_alive && state.now != stage::running)
    message += "\nEXTEND_TIMEOUT_USEC=30000000";
  send(message);
}

void systemd_notifier::send(const std::string& message) const {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::ranges::copy(path_, address.sun_path);
  if (path_.front() == '@') // the abstract namespace
    address.sun_path[0] = '\0';
  ::sendto(
      socket_, message.data(), message.size(), MSG_NOSIGNAL,
      reinterpret_cast<const sockaddr*>(&address),
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path_.size()));
}

} // namespace troupe
