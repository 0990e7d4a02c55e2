#include <troupe/actors/protobuf/protobuf_log.hpp>

#include <atomic>
#include <mutex>
#include <set>
#include <utility>

#include <google/protobuf/descriptor.h>

#include <troupe/cluster/protobuf_compat.hpp>

#if TROUPE_PROTOBUF_HAS_ABSEIL
#include <absl/log/log_sink.h>
#include <absl/log/log_sink_registry.h>
#else
#include <google/protobuf/stubs/logging.h>

// Not in protobuf's headers, but needed to tell whether the program has set
// another handler.
namespace google::protobuf::internal {

void DefaultLogHandler(LogLevel level, const char* file, int line,
                       const std::string& text);

} // namespace google::protobuf::internal
#endif

namespace troupe {

namespace {

namespace pb = google::protobuf;

thread_local std::string* utf8_complaint = nullptr;

bool is_utf8_report(std::string_view text) {
  return text.contains("contains invalid UTF-8");
}

// "String field 'NAME' contains ...". Without NDEBUG protobuf also reports
// proto2 fields, which it parses anyway.
bool names_unchecked_field(std::string_view report) {
  auto begin = report.find('\'') + 1;
  auto* field = pb::DescriptorPool::generated_pool()->FindFieldByName(
      std::string{report.substr(begin, report.find('\'', begin) - begin)});
#if TROUPE_PROTOBUF_HAS_ABSEIL
  return field && !field->requires_utf8_validation();
#else
  return field && field->file()->syntax() == pb::FileDescriptor::SYNTAX_PROTO2;
#endif
}

// Returns false if the report is harmless.
bool record_utf8_report(std::string_view report) {
  if (utf8_tolerance::active() || names_unchecked_field(report))
    return false;
  if (utf8_complaint && utf8_complaint->empty())
    *utf8_complaint = report;
  return true;
}

} // namespace

utf8_watch::utf8_watch() : outer_(std::exchange(utf8_complaint, &first_)) {
}

utf8_watch::~utf8_watch() {
  utf8_complaint = outer_;
}

#if TROUPE_PROTOBUF_HAS_ABSEIL

namespace {

// Abseil calls a sink on the thread that logs.
struct utf8_sink : absl::LogSink {
  void Send(const absl::LogEntry& entry) override {
    std::string text{entry.text_message()};
    if (is_utf8_report(text))
      record_utf8_report(text);
  }
};

[[maybe_unused]] const bool listens = [] {
  absl::AddLogSink(new utf8_sink); // static destructors may still log
  return true;
}();

} // namespace

void log_protobuf_to(protobuf_log_sink*) {
}

#else

namespace {

std::atomic<pb::LogHandler*> previous_handler = nullptr; // null: silent
std::atomic<protobuf_log_sink*> log_sink = nullptr;

// The set holds at most one entry per field.
bool is_first_report(const std::string& report) {
  static std::mutex mutex;
  static auto& seen = *new std::set<std::string>; // outlives other statics
  std::lock_guard guard{mutex};
  return seen.insert(report).second;
}

// Protobuf reports each invalid string when it is serialized and when it is
// parsed. Only a failed parse deserves a log line.
void filter_log(pb::LogLevel level, const char* file, int line,
                const std::string& text) {
  if (is_utf8_report(text)
      && !(record_utf8_report(text) && text.contains("when parsing")
           && is_first_report(text)))
    return;
  if (auto* sink = log_sink.load())
    sink(level == pb::LOGLEVEL_INFO      ? protobuf_severity::info
         : level == pb::LOGLEVEL_WARNING ? protobuf_severity::warning
                                         : protobuf_severity::error,
         text);
  else if (auto* handler = previous_handler.load())
    handler(level, file, line, text);
}

[[maybe_unused]] const bool listens = [] {
  previous_handler = pb::SetLogHandler(&filter_log);
  return true;
}();

} // namespace

void log_protobuf_to(protobuf_log_sink* sink) {
  if (previous_handler == &pb::internal::DefaultLogHandler)
    log_sink = sink;
}

#endif

} // namespace troupe
