#pragma once

#include <unistd.h>

#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace troupe::ctl {

/// Keeps the small files of a remote chain in a temporary file. A restore reads
/// by partition, and would otherwise request each of them once for each.
///
/// Errors:  none; it lacks a file for which it had no room.
/// Threads: any may `read` after the last `add`.
class file_spool {
public:
  void add(std::size_t file, std::string_view contents) {
    constexpr std::uint64_t bytes_max = std::uint64_t{2} << 30;
    if (!file_)
      file_.reset(std::tmpfile());
    if (!file_ || end_ + contents.size() > bytes_max
        || ::pwrite(::fileno(file_.get()), contents.data(), contents.size(),
                    static_cast<off_t>(end_))
               != std::ssize(contents))
      return;
    starts_[file] = end_;
    end_ += contents.size();
  }

  bool has(std::size_t file) const { return starts_.contains(file); }
  std::optional<std::string> read(std::size_t file, std::uint64_t offset,
                                  std::uint32_t bytes) const {
    auto start = starts_.find(file);
    if (start == starts_.end())
      return std::nullopt;
    std::string out(bytes, '\0');
    auto count = ::pread(::fileno(file_.get()), out.data(), bytes,
                         static_cast<off_t>(start->second + offset));
    return count == std::ssize(out) ? std::optional{std::move(out)}
                                    : std::nullopt;
  }

private:
  struct closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  std::unique_ptr<std::FILE, closer> file_;
  std::map<std::size_t, std::uint64_t> starts_;
  std::uint64_t end_ = 0;
};

} // namespace troupe::ctl
