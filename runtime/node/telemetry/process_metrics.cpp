#include <troupe/runtime/node/telemetry/process_metrics.hpp>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <sys/resource.h>
#include <unistd.h>

#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

namespace {

double most_descriptors() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<double>(limit.rlim_cur);
}

double open_descriptors() {
  std::error_code why;
  double out = 0;
  for (std::filesystem::directory_iterator i{"/proc/self/fd", why}, end;
       !why && i != end; i.increment(why))
    ++out;
  if (why == std::errc::too_many_files_open) // none is left for the look
    return most_descriptors();
  return out > 0 ? out - 1 : 0; // one is the look itself
}

} // namespace

double cpu_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  auto seconds = [](const timeval& x) {
    return static_cast<double>(x.tv_sec)
           + static_cast<double>(x.tv_usec) / 1'000'000;
  };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

// proc(5): the second number is of resident pages.
std::uint64_t resident_bytes() {
  std::uint64_t all = 0;
  std::uint64_t resident = 0;
  std::ifstream{"/proc/self/statm"} >> all >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::vector<std::shared_ptr<void>> process_metrics(metrics::registry& to,
                                                   std::string directory) {
  auto started = std::chrono::duration<double>{
      std::chrono::system_clock::now().time_since_epoch()};
  return {
      to.computed("process_cpu_seconds_total", "User and system CPU time.",
                  cpu_seconds),
      to.computed("process_resident_memory_bytes", "Resident memory size.",
                  [] { return static_cast<double>(resident_bytes()); }),
      to.computed("process_open_fds", "Open file descriptors.",
                  open_descriptors),
      to.computed("process_max_fds", "Limit on open file descriptors.",
                  most_descriptors),
      to.computed("process_start_time_seconds",
                  "Start time of the node, in seconds since 1970.",
                  [at = started.count()] { return at; }),
      to.computed("troupe_data_free_bytes",
                  "Free space for the data directory.",
                  [where = std::move(directory)] {
                    return static_cast<double>(
                        disk_space_at(where).value_or(disk_space{}).free);
                  }),
  };
}

} // namespace troupe
