#include <troupe/runtime/config/text_file.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>
#include <thread>

#include <troupe/cluster/text.hpp>

namespace troupe::config {

namespace {

failure no_text(const std::string& path, const std::string& what,
                const std::string& hint) {
  return {errc::invalid_setting, for_people(path) + ' ' + what, hint};
}

failure no_access(const std::string& path, int error) {
  if (error == ENOENT)
    return no_text(path, "does not exist",
                   "name an existing file; a relative path starts at the "
                   "program's working directory");
  auto hint =
      error == EACCES
          ? "user " + std::to_string(::geteuid())
                + ", which runs this process, must be allowed to read it"
          : "name a file that can be read";
  return no_text(path, std::string{"cannot be read: "} + std::strerror(error),
                 hint);
}

struct open_file {
  int number;
  ~open_file() {
    if (number >= 0)
      ::close(number);
  }
};

std::optional<failure> other_kind(const std::string& path, mode_t mode) {
  if (S_ISREG(mode) || S_ISFIFO(mode)) // a shell's <(...) is a pipe
    return std::nullopt;
  if (S_ISDIR(mode))
    return no_text(path, "is a directory", "name a file in it");
  return no_text(path, "is a device, not a file", "name a text file");
}

failure too_large(const std::string& path, std::size_t bytes_max) {
  return no_text(path,
                 "has more than " + std::to_string(bytes_max / 1024)
                     + " KiB, too many for such a file",
                 "check that it is the right file");
}

} // namespace

result<std::string> read_text(const std::string& path, std::size_t bytes_max) {
  // Without waiting: a pipe that nobody writes to has nothing.
  open_file file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  struct stat what {};
  if (file.number < 0 || ::fstat(file.number, &what) != 0)
    return no_access(path, errno);
  if (auto why = other_kind(path, what.st_mode))
    return *why;
  if (what.st_size > static_cast<off_t>(bytes_max))
    return too_large(path, bytes_max);
  ::fcntl(file.number, F_SETFL, 0); // for who writes to a pipe slowly
  std::string out;
  std::array<char, 16384> part{};
  for (;;) {
    auto size = ::read(file.number, part.data(), part.size());
    if (size == 0)
      break;
    if (size < 0 && errno != EINTR)
      return no_access(path, errno);
    if (size > 0)
      out.append(part.data(), static_cast<std::size_t>(size));
    if (out.size() > bytes_max)
      return too_large(path, bytes_max);
  }
  auto text = as_text(out);
  if (!text)
    return no_text(path + ':' + std::to_string(text.error()), is_not_utf8,
                   save_as_utf8);
  return std::string{*text};
}

result<std::string> read_settled(const std::string& path,
                                 std::size_t bytes_max) {
  constexpr auto pause = std::chrono::milliseconds{100};
  auto text = read_text(path, bytes_max);
  std::error_code unknown;
  auto written = std::filesystem::last_write_time(path, unknown);
  if (unknown || decltype(written)::clock::now() - written > 20 * pause)
    return text;
  for (int i = 0; i < 20; ++i) {
    std::this_thread::sleep_for(pause);
    auto again = read_text(path, bytes_max);
    if (text ? again && *text == *again : !again)
      return again;
    text = std::move(again);
  }
  return text;
}

} // namespace troupe::config
