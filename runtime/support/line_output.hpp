#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>

namespace troupe {

/// A file for lines of threads that must not wait for whoever reads it: a pipe
/// may be full, a terminal halted, a disk slow. One thread writes them, and
/// lines that find no room or no reader are dropped. The first line that gets
/// through says how many.
///
/// Out:     lines in the order in which they were put, whole.
/// Errors:  none. A reader that is gone costs its lines, and raises no SIGPIPE.
/// Threads: any. Its own may wait for ever, so it is made once for the life of
///          the process, and ends with it.
class line_output {
public:
  /// `notice`: the line that says how many were dropped.
  line_output(int fd, std::function<std::string(std::uint64_t)> notice,
              std::size_t bytes_max = 1 << 20);
  line_output(const line_output&) = delete;
  line_output& operator=(const line_output&) = delete;

  /// With its newline. Returns at once.
  void put(std::string_view line);

  /// Returns when all is written that was put before, or when nothing has been
  /// taken for a second: then it does not wait again until something is.
  void flush();

  /// Lines that were dropped.
  std::uint64_t dropped() const;

private:
  void run();
  std::uint64_t write(std::string_view bytes) const;

  const int fd_;
  const std::function<std::string(std::uint64_t)> notice_;
  const std::size_t bytes_max_;
  mutable std::mutex mutex_; // guards what follows
  std::condition_variable work_;
  std::condition_variable written_;
  std::string waiting_;
  std::uint64_t dropped_ = 0;
  std::uint64_t missing_before_ = 0; // dropped before what waits, not told yet
  std::uint64_t missing_behind_ = 0; // and after it
  bool runs_ = false;
  bool writes_ = false;
  bool stuck_ = false;
};

} // namespace troupe
