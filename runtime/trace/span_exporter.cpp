#include <troupe/runtime/trace/span_exporter.hpp>

#include <random>
#include <utility>
#include <vector>

#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe::tracing {

static constexpr std::size_t queue_max = 8192;
static constexpr std::size_t batch_max = 1024;
static constexpr std::chrono::seconds export_period{1};

span_exporter::span_exporter(config settings)
    : config_(std::move(settings)),
      sampled_below_(config_.settings.one_in == 0
                         ? 0
                         : ~std::uint64_t{0} / config_.settings.one_in),
      collector_(config_.settings),
      thread_([this](const std::stop_token& stop) { run(stop); }) {
}

void span_exporter::stop() {
  collector_.give_up_after(std::chrono::seconds{1});
  thread_ = {};
}

bool span_exporter::begins_trace() {
  return sampled_below_ > 0 && random() < sampled_below_;
}

std::uint64_t span_exporter::random() {
  thread_local auto generator = [] {
    std::random_device device;
    std::seed_seq seed{device(), device(), device(), device()};
    return std::mt19937_64{seed};
  }();
  return generator();
}

std::chrono::nanoseconds span_exporter::now() {
  return std::chrono::system_clock::now().time_since_epoch();
}

void span_exporter::record(span_record finished) {
  std::lock_guard guard{mutex_};
  if (queue_.size() == queue_max) {
    ++overflow_;
    return;
  }
  queue_.push_back(std::move(finished));
  if (queue_.size() == 1 || queue_.size() == batch_max)
    changed_.notify_one();
}

void span_exporter::report_overflow() {
  std::unique_lock guard{mutex_};
  auto count = std::exchange(overflow_, 0);
  guard.unlock();
  if (count > 0)
    config_.on_dropped(
        count, clock::now() < retry_at_
                   ? "the collector has asked this node to wait"
                   : "they arrive faster than the collector takes them");
}

collector_client::response span_exporter::post(const std::string& body,
                                               clock::time_point earliest,
                                               const std::stop_token& stop) {
  earliest = std::max(earliest, retry_at_);
  while (clock::now() < earliest && !stop.stop_requested()) {
    report_overflow();
    std::unique_lock guard{mutex_};
    changed_.wait_until(guard, stop,
                        std::min(earliest, clock::now() + export_period),
                        [] { return false; });
  }
  if (clock::now() < retry_at_)
    return {"the node stops, and the collector has asked it to wait"};
  auto response = collector_.post(body);
  retry_at_ = clock::now() + response.retry_after;
  return response;
}

bool span_exporter::send(const std::vector<span_record>& batch,
                         const std::stop_token& stop) {
  using namespace std::chrono_literals;
  auto body = to_otlp_json({config_.settings.resource, config_.version}, batch);
  auto deadline = std::max(clock::now(), retry_at_) + 30s;
  auto response = post(body, {}, stop);
  for (auto backoff = 250ms; response.is_retryable && !stop.stop_requested()
                             && clock::now() < deadline;
       backoff *= 2) {
    auto jitter = backoff * static_cast<int>(random() % 100) / 100;
    response =
        post(body, std::min(clock::now() + backoff + jitter, deadline), stop);
  }
  if (!response.error.empty()) {
    config_.on_dropped(batch.size(), response.error);
    return false;
  }
  auto rejected = rejections_in(response.body);
  auto count = std::min(rejected.count, batch.size());
  config_.on_exported(batch.size() - count);
  if (count > 0)
    config_.on_dropped(count,
                       "the collector has rejected them: " + rejected.reason);
  return true;
}

// After a failure it waits for a whole period, however many spans arrive.
void span_exporter::run(const std::stop_token& stop) {
  name_thread("troupe.traces");
  bool is_working = true;
  std::unique_lock guard{mutex_};
  while (changed_.wait(guard, stop, [&] { return !queue_.empty(); })) {
    changed_.wait_for(guard, stop, export_period,
                      [&] { return is_working && queue_.size() >= batch_max; });
    auto end =
        queue_.begin()
        + static_cast<std::ptrdiff_t>(std::min(queue_.size(), batch_max));
    std::vector batch(std::move_iterator{queue_.begin()},
                      std::move_iterator{end});
    queue_.erase(queue_.begin(), end);
    guard.unlock();
    is_working = send(batch, stop);
    report_overflow();
    if (!is_working && stop.stop_requested())
      return;
    guard.lock();
  }
}

} // namespace troupe::tracing
