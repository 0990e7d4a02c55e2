#include <troupe/runtime/ctl/data/export_output.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>
#include <tuple>

#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

namespace {

bool write_output(std::string_view text) {
  for (ssize_t count = 0; !text.empty(); text.remove_prefix(count))
    if (count = ::write(STDOUT_FILENO, text.data(), text.size()); count < 0)
      return false;
  return true;
}

// A line may have been cut off.
void write_incomplete_line() {
  std::ignore = write_output("\n") && write_output(incomplete_export_line)
                && write_output("\n");
}

// The pipe may be full, and process 1 ignores its own signals.
void end_export_at(int signal) {
  ::alarm(1);
  write_incomplete_line();
  std::ignore = std::raise(signal);
  ::_exit(128 + signal);
}

void handle_signals(void (*handler)(int)) {
  for (int signal : {SIGHUP, SIGINT, SIGTERM}) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action); action.sa_handler == SIG_IGN)
      continue; // as under nohup
    action.sa_handler = handler;
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
    ::sigaction(signal, &action, nullptr);
  }
}

void check_output(bool has_worked) {
  if (!has_worked)
    throw failure{exit_code::refused, std::string{"the export is incomplete: "}
                                          + std::strerror(errno)};
}

} // namespace

export_output::export_output()
    : appends_((::fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) != 0) {
  struct stat status {};
  if (::fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode)
      && ::lseek(STDOUT_FILENO, 0, appends_ ? SEEK_END : SEEK_CUR)
             == status.st_size) {
    mark_at_ = status.st_size;
    write_marked({});
  } else {
    handle_signals(end_export_at);
  }
}

export_output::~export_output() {
  if (!is_finished_ && mark_at_ < 0)
    write_incomplete_line();
}

// The lines overwrite the previous mark. After a failure it gets its room back.
void export_output::write_marked(std::string_view lines) {
  auto mark = std::string{incomplete_export_line} + '\n';
  auto write = [this](const std::string& text, bool truncates) {
    return (!truncates || ::ftruncate(STDOUT_FILENO, mark_at_) == 0)
           && ::lseek(STDOUT_FILENO, mark_at_, SEEK_SET) >= 0
           && write_output(text);
  };
  if (write(std::string{lines} + mark, appends_)) {
    mark_at_ += std::ssize(lines);
    return;
  }
  auto error = errno;
  write(mark, true);
  errno = error;
  check_output(false);
}

void export_output::add(std::string_view lines) {
  mark_at_ < 0 ? check_output(write_output(lines)) : write_marked(lines);
}

void export_output::finish() {
  handle_signals(SIG_DFL);
  check_output(mark_at_ < 0
               || (::ftruncate(STDOUT_FILENO, mark_at_) == 0
                   && ::lseek(STDOUT_FILENO, mark_at_, SEEK_SET) >= 0));
  is_finished_ = true;
}

} // namespace troupe::ctl
