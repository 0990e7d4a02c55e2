#include <troupe/runtime/node/process/fatal_signals.hpp>

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <ctime>

#include <troupe/runtime/logger.hpp>

namespace troupe {

namespace {

struct fatal_signal {
  int number;
  const char* name;
  struct sigaction previous {};
};

constinit std::array<fatal_signal, 6> fatal_signals{{{SIGSEGV, "SIGSEGV"},
                                                     {SIGBUS, "SIGBUS"},
                                                     {SIGFPE, "SIGFPE"},
                                                     {SIGILL, "SIGILL"},
                                                     {SIGTRAP, "SIGTRAP"},
                                                     {SIGABRT, "SIGABRT"}}};
constinit std::atomic<crash_callback> on_crash{nullptr};

/// Kills the process if a report hangs, as it can with a corrupt heap.
class report_deadline {
public:
  report_deadline() {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = SIGKILL;
    itimerspec limit{};
    limit.it_value.tv_sec = 5;
    is_set_ = ::timer_create(CLOCK_MONOTONIC, &event, &timer_) == 0;
    if (is_set_)
      ::timer_settime(timer_, 0, &limit, nullptr);
  }
  ~report_deadline() {
    if (is_set_)
      ::timer_delete(timer_);
  }

private:
  timer_t timer_{};
  bool is_set_ = false;
};

// The line may end inside a UTF-8 sequence, so only ASCII is kept.
fixed_line as_json(const fixed_line& line) {
  fixed_line out;
  out << R"({"level":"critical","message":")";
  for (char c : line.text()) {
    if (out.text().size() >= 1000)
      break;
    if (c == '"' || c == '\\')
      out << "\\";
    out << ((c & 0x80) == 0 ? std::string_view{&c, 1} : "?");
  }
  return out << "\"}";
}

void report_user_crash(std::string_view cause) {
  report_deadline deadline;
  auto call = user_code_level::current();
  if (!call)
    return;
  fixed_line summary;
  summary << cause << " in " << call->activity;
  if (!call->type.empty())
    summary << " of " << call->type.substr(0, 200);
  if (!call->stream.empty())
    summary << ", message " << call->number << " of stream '" << call->stream
            << "'";
  fixed_line line;
  line << "troupe: fatal: region '" << call->region << "'";
  if (call->partition)
    line << ", partition " << *call->partition;
  if (call->key)
    line << ", key '" << call->key->substr(0, 256) << "'";
  line << ": " << summary.text();
  (logs_json() ? as_json(line) : line).write_to(STDERR_FILENO);
  on_crash.load()(*call, summary.text());
}

void on_fatal_signal(int number, siginfo_t* info, void* context) {
  auto& signal =
      *std::ranges::find(fatal_signals, number, &fatal_signal::number);
  bool is_fault = info->si_code > 0;
  if (is_fault || info->si_pid == ::getpid())
    report_user_crash(signal.name);
  if ((signal.previous.sa_flags & (SA_SIGINFO | SA_RESETHAND)) == SA_SIGINFO)
    return signal.previous.sa_sigaction(number, info, context);
  ::sigaction(number, &signal.previous, nullptr);
  if (!is_fault || number == SIGTRAP) // other faults repeat on return
    (void)::raise(number);
}

} // namespace

void fixed_line::write_to(int descriptor) {
  bytes_[size_] = '\n';
  [[maybe_unused]] auto written = ::write(descriptor, bytes_.data(), size_ + 1);
}

void watch_fatal_signals(crash_callback callback) {
  if (on_crash.exchange(callback))
    return;
  struct sigaction action {};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (auto& signal : fatal_signals)
    ::sigaction(signal.number, &action, &signal.previous);
  ::on_exit(
      [](int status, void*) {
        if (status != 0)
          report_user_crash("a call of exit");
      },
      nullptr);
}

} // namespace troupe
