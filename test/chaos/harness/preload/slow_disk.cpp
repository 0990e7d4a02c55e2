// Preloaded into a process, makes each sync of a file take longer, by as many
// milliseconds as the file named by SLOW_DISK holds. It may change while a sync
// waits. With SLOW_DISK_OF only files with that in their path are slow. Files
// are not written past the page cache: such a write would be its own sync.
// With SLOW_DISK_MADE_UP a sync takes that time alone, and syncs nothing.
// With SLOW_DISK_READS, reads at an offset are slow instead of syncs.
#include <dlfcn.h>
#include <time.h>

#include <cerrno>
#include <cstdarg>
#include <string>
#include <string_view>

#include "told_number.hpp"

namespace {

template <class F>
F real(const char* name) {
  return reinterpret_cast<F>(::dlsym(RTLD_NEXT, name));
}

std::int64_t now_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

bool is_slow(int file) {
  static const char* part = std::getenv("SLOW_DISK_OF");
  if (!part)
    return true;
  char path[4096];
  auto link = "/proc/self/fd/" + std::to_string(file);
  auto size = ::readlink(link.c_str(), path, sizeof path);
  return size > 0
         && std::string_view{path, static_cast<std::size_t>(size)}.find(part)
                != std::string_view::npos;
}

void hold_up(int file, bool is_read = false) {
  static const bool slows_reads = std::getenv("SLOW_DISK_READS") != nullptr;
  if (is_read != slows_reads || !is_slow(file))
    return;
  static const auto* delay_ms = told_number("SLOW_DISK");
  timespec some{0, 1'000'000};
  for (auto begin = now_ms(); now_ms() - begin < *delay_ms;)
    ::nanosleep(&some, nullptr);
}

bool is_made_up() {
  static const bool out = std::getenv("SLOW_DISK_MADE_UP") != nullptr;
  return out;
}

} // namespace

extern "C" int fdatasync(int file) {
  static auto next = real<int (*)(int)>("fdatasync");
  hold_up(file);
  return is_made_up() ? 0 : next(file);
}

extern "C" int fsync(int file) {
  static auto next = real<int (*)(int)>("fsync");
  hold_up(file);
  return is_made_up() ? 0 : next(file);
}

extern "C" ssize_t pread(int file, void* to, size_t bytes, off_t offset) {
  static auto next = real<ssize_t (*)(int, void*, size_t, off_t)>("pread");
  hold_up(file, true);
  return next(file, to, bytes, offset);
}

extern "C" int open(const char* path, int flags, ...) {
  static auto next = real<int (*)(const char*, int, mode_t)>("open");
  if ((flags & O_DIRECT) != 0) {
    errno = EINVAL; // as file systems without it say
    return -1;
  }
  va_list rest;
  va_start(rest, flags);
  auto mode = (flags & (O_CREAT | O_TMPFILE)) != 0 ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  return next(path, flags, mode);
}
