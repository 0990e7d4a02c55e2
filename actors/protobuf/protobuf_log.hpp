#pragma once

#include <string>
#include <string_view>

/// Observes protobuf's log, the only place where protobuf reports a string
/// field that is not UTF-8. Up to version 21 protobuf has its own log handler;
/// later versions log through abseil.
namespace troupe {

/// While it lives, records this thread's reports of strings that protobuf
/// refuses to parse. It sees none if the program has replaced protobuf's log
/// handler or disabled abseil's error log.
class utf8_watch {
public:
  utf8_watch();
  ~utf8_watch();
  utf8_watch(const utf8_watch&) = delete;
  utf8_watch& operator=(const utf8_watch&) = delete;

  /// The first report; empty if there was none.
  const std::string& complaint() const { return first_; }

private:
  std::string first_;
  std::string* outer_;
};

/// While it lives, such reports of this thread are ignored.
class utf8_tolerance {
public:
  utf8_tolerance() { active_ = true; }
  ~utf8_tolerance() { active_ = false; }
  utf8_tolerance(const utf8_tolerance&) = delete;
  utf8_tolerance& operator=(const utf8_tolerance&) = delete;

  static bool active() { return active_; }

private:
  static inline thread_local constinit bool active_ = false;
};

enum class protobuf_severity { info, warning, error };
using protobuf_log_sink = void(protobuf_severity, std::string_view text);

/// Redirects protobuf's log to `sink`, unless the program has set a handler.
/// A string that is not UTF-8 is reported once per field, and only when the
/// program's own parsing fails. With abseil this has no effect: other libraries
/// share that log, so the program configures it.
void log_protobuf_to(protobuf_log_sink* sink);

} // namespace troupe
