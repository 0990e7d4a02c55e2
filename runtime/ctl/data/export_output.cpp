#include <troupe/runtime/ctl/data/export_output.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>
#include <tuple>
#include <utility>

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

void end_export_at(int signal) {
  write_incomplete_line();
  std::ignore = std::raise(signal);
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

export_output::export_output() {
  struct stat status {};
  is_file_ = ::fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode)
             && ::lseek(STDOUT_FILENO, 0, SEEK_CUR) == status.st_size;
  handle_signals(end_export_at);
  add({});
}

export_output::~export_output() {
  if (!is_finished_ && !has_mark_)
    write_incomplete_line();
}

void export_output::take_back_mark() {
  auto bytes = static_cast<off_t>(incomplete_export_line.size() + 1);
  if (std::exchange(has_mark_, false))
    check_output(
        ::ftruncate(STDOUT_FILENO, ::lseek(STDOUT_FILENO, -bytes, SEEK_CUR))
        == 0);
}

void export_output::add(std::string_view lines) {
  if (!is_file_)
    return check_output(write_output(lines));
  auto text = std::string{lines}.append(incomplete_export_line) + '\n';
  take_back_mark();
  check_output(write_output(text));
  has_mark_ = true;
}

void export_output::finish() {
  handle_signals(SIG_DFL);
  take_back_mark();
  is_finished_ = true;
}

} // namespace troupe::ctl
