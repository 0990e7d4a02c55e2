#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include <troupe/runtime/trace/collector_client.hpp>
#include <troupe/runtime/trace/otlp_json.hpp>

namespace troupe::tracing {

/// Sends spans to an OTLP collector. Callers only append to a bounded queue, so
/// an absent or slow collector costs spans and nothing else.
///
/// Threads: any. One of its own sends, and runs the callbacks until `stop`.
class span_exporter final : public tracer {
public:
  struct config {
    export_settings settings;
    std::string version; // of troupe
    std::function<void(std::size_t count)> on_exported;
    std::function<void(std::size_t count, const std::string& cause)> on_dropped;
  };

  explicit span_exporter(config settings);
  ~span_exporter() { stop(); }

  /// Sends the queued spans for at most a second.
  void stop();

  bool begins_trace() override;
  std::uint64_t random() override;
  std::chrono::nanoseconds now() override;
  void record(span_record finished) override;

private:
  using clock = std::chrono::steady_clock;

  void run(const std::stop_token& stop);
  void report_overflow();
  /// Waits for `earliest`, and for the time that the collector has asked for.
  collector_client::response post(const std::string& body,
                                  clock::time_point earliest,
                                  const std::stop_token& stop);
  /// Returns false if the collector has not taken the request.
  bool send(const std::vector<span_record>& batch, const std::stop_token& stop);

  const config config_;
  const std::uint64_t sampled_below_;
  collector_client collector_;
  clock::time_point retry_at_; // of the last Retry-After
  std::mutex mutex_;           // guards the next three
  std::condition_variable_any changed_;
  std::deque<span_record> queue_;
  std::size_t overflow_ = 0;
  std::jthread thread_;
};

} // namespace troupe::tracing
