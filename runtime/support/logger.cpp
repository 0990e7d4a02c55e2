#include <troupe/runtime/logger.hpp>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <set>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <spdlog/details/os.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <troupe/actors/protobuf/protobuf_log.hpp>
#include <troupe/runtime/support/line_output.hpp>
#include <troupe/runtime/support/log_line.hpp>

namespace troupe {

namespace {

constexpr const char* log_name = "troupe";

// The time is UTC, as that of events.
std::unique_ptr<spdlog::formatter> our_formatter() {
  return std::make_unique<spdlog::pattern_formatter>(
      "[%Y-%m-%d %H:%M:%S.%eZ] [%n] [%^%l%$] %v",
      spdlog::pattern_time_type::utc);
}

constinit std::atomic<bool> is_json_log{false};
// spdlog passes only text to a sink, but does so on the caller's thread.
thread_local constinit std::string_view logged_event;

struct log_nodes {
  static log_nodes& get() {
    static auto& it = *new log_nodes; // a node may run during `exit`
    return it;
  }

  /// Returns the node that has logged the text, and removes its prefix.
  std::string take_from(std::string_view& text) {
    std::lock_guard guard{mutex};
    auto end = text.find(": ");
    auto found =
        end == text.npos ? names.end() : names.find(text.substr(0, end));
    if (found == names.end())
      return names.size() == 1 ? *names.begin() : "";
    text.remove_prefix(end + 2);
    return *found;
  }

  std::mutex mutex;
  std::set<std::string, std::less<>> names;
};

std::string json_line(const spdlog::details::log_msg& entry) {
  using json = nlohmann::ordered_json;
  spdlog::memory_buf_t time;
  spdlog::pattern_formatter{"%Y-%m-%dT%H:%M:%S.%eZ",
                            spdlog::pattern_time_type::utc, ""}
      .format(entry, time);
  auto level = spdlog::level::to_string_view(entry.level);
  json out{{"time", std::string{time.data(), time.size()}},
           {"level", std::string{level.data(), level.size()}}};
  std::string_view text{entry.payload.data(), entry.payload.size()};
  if (auto node = log_nodes::get().take_from(text); !node.empty())
    out["node"] = node;
  out["message"] = text;
  if (!logged_event.empty())
    out["event"] = json::parse(logged_event, nullptr, false);
  return out.dump(-1, ' ', false, json::error_handler_t::replace) + '\n';
}

std::string line_of(spdlog::level::level_enum level, std::string_view text) {
  if (is_json_log)
    return json_line({log_name, level, text});
  auto shown = one_line(text);
  spdlog::memory_buf_t out;
  our_formatter()->format({log_name, level, shown}, out);
  return {out.data(), out.size()};
}

std::string notice(std::uint64_t dropped) {
  return line_of(
      spdlog::level::warn,
      std::to_string(dropped)
          + (dropped == 1 ? " line was dropped" : " lines were dropped")
          + ": standard error was not being read");
}

line_output& standard_error() {
  static auto& it = []() -> line_output& {
    std::atexit([] { standard_error().flush(); });
    return *new line_output{STDERR_FILENO, notice}; // its thread never ends
  }();
  return it;
}

/// As spdlog's own for standard error, colours included, but for the waiting.
class error_sink final : public spdlog::sinks::base_sink<std::mutex> {
private:
  void sink_it_(const spdlog::details::log_msg& what) override {
    if (is_json_log) {
      standard_error().put(json_line(what));
      return;
    }
    auto payload = one_line({what.payload.data(), what.payload.size()});
    auto shown = what;
    shown.payload = payload;
    spdlog::memory_buf_t text;
    formatter_->format(shown, text);
    std::string line{text.data(), text.size()};
    if (coloured_ && shown.color_range_end > shown.color_range_start) {
      line.insert(shown.color_range_end, "\033[m");
      line.insert(shown.color_range_start, colours[what.level]);
    }
    standard_error().put(line);
  }
  void flush_() override { standard_error().flush(); }

  static constexpr std::array<const char*, spdlog::level::n_levels> colours{
      "\033[37m",        "\033[36m",        "\033[32m", "\033[33m\033[1m",
      "\033[31m\033[1m", "\033[1m\033[41m", ""};
  const bool coloured_ = spdlog::details::os::in_terminal(stderr)
                         && spdlog::details::os::is_color_terminal();
};

struct the_logger {
  std::shared_ptr<spdlog::logger> it = spdlog::get(log_name);
  bool ours = !it;

  the_logger() {
    if (!ours)
      return;
    it = spdlog::create<error_sink>(log_name);
    it->set_formatter(our_formatter());
    it->set_level(spdlog::level::warn);
  }
};

the_logger& made_once() {
  static auto& it = *new the_logger; // a node may run during `exit`
  return it;
}

} // namespace

spdlog::logger& logger() {
  return *made_once().it;
}

void write_log_line(std::string_view node, const log_line& line) {
  logged_event = line.event;
  logger().log(line.level, "{}: {}", node, line.text);
  logged_event = {};
}

void tell_of_cluster() {
  if (made_once().ours && logger().level() == spdlog::level::warn)
    logger().set_level(spdlog::level::info);
}

void set_log_format(const std::string& format) {
  if (!format.empty())
    is_json_log = format == "json";
}

bool logs_json() {
  return is_json_log;
}

void add_log_node(const std::string& name) {
  auto& nodes = log_nodes::get();
  std::lock_guard guard{nodes.mutex};
  nodes.names.insert(name);
}

bool is_log_level(const std::string& text) {
  for (auto name : {"debug", "info", "warn", "error", "off"})
    if (text == name)
      return true;
  return false;
}

void print_line(std::string_view text, spdlog::level::level_enum level) {
  standard_error().put(line_of(level, text));
}

std::uint64_t dropped_lines() {
  return standard_error().dropped();
}

void keep_messages_harmless() {
  static std::once_flag once;
  std::call_once(once, [] {
    // Else the next file that is opened gets the log. Writes fail as before.
    if (::fcntl(STDERR_FILENO, F_GETFD) < 0)
      if (int null = ::open("/dev/null", O_RDONLY);
          null >= 0 && null != STDERR_FILENO) {
        ::dup2(null, STDERR_FILENO);
        ::close(null);
      }
    // Not SIG_IGN, which programs that the process starts would inherit.
    struct sigaction now {};
    if (::sigaction(SIGPIPE, nullptr, &now) == 0 && !(now.sa_flags & SA_SIGINFO)
        && now.sa_handler == SIG_DFL) {
      now.sa_handler = [](int) {};
      now.sa_flags = SA_RESTART;
      ::sigaction(SIGPIPE, &now, nullptr);
    }
    log_protobuf_to([](protobuf_severity level, std::string_view text) {
      logger().log(level == protobuf_severity::info      ? spdlog::level::info
                   : level == protobuf_severity::warning ? spdlog::level::warn
                                                         : spdlog::level::err,
                   "protobuf: {}", text);
    });
  });
}

} // namespace troupe
