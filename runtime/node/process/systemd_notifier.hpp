#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace troupe {

struct service_state {
  enum class stage { starting, running, stopping };

  stage now = stage::starting;
  bool is_alive = true; // as for /healthz
  std::string status;
};

/// Reports a node's state as sd_notify(3) specifies. It does nothing without
/// NOTIFY_SOCKET. The protocol is one datagram, which is no reason to make
/// every program depend on libsystemd.
///
/// Threads: any. One of its own repeats the report.
class systemd_notifier {
public:
  explicit systemd_notifier(std::function<service_state()> read_state);
  systemd_notifier(const systemd_notifier&) = delete;
  systemd_notifier& operator=(const systemd_notifier&) = delete;
  ~systemd_notifier();

  /// Reports the current state at once.
  void report();

private:
  void send(const std::string& message) const;

  const std::function<service_state()> read_state_;
  const std::string path_;
  const std::chrono::microseconds watchdog_; // 0: there is none
  int socket_ = -1;
  std::mutex mutex_; // keeps the reports in order
  std::jthread thread_;
};

} // namespace troupe
