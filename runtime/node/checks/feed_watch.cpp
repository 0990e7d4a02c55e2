#include <troupe/runtime/node/checks/feed_watch.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

namespace {

// Readers report each second. A silent one has moved to another node.
constexpr boot_time silence_max = std::chrono::seconds{5};

double seconds_since(feed::stamp stored) {
  std::chrono::duration<double> out =
      std::chrono::system_clock::now().time_since_epoch()
      - std::chrono::nanoseconds{stored};
  return stored == 0 ? 0.0 : std::max(0.0, out.count());
}

} // namespace

bool feed_watch::reader::is_read_here() const {
  return last.reads_here && boot_now() - at < silence_max;
}

void feed_watch::record(const feed_report& report) {
  name which{report.region, report.stream};
  bool first = false;
  {
    std::lock_guard guard{mutex_};
    first = readers_.insert_or_assign(which, reader{report, boot_now()}).second;
  }
  if (first)
    add_gauges(which);
  for (auto& [result, count] : {std::pair{"done", report.done},
                                {"failed", report.failed},
                                {"missed", report.missed}})
    metrics_
        .count("troupe_feed_messages_total",
               "Stream messages processed, failed or expired unread.",
               {{"region", report.region},
                {"stream", report.stream},
                {"result", result}})
        .inc(count);
}

void feed_watch::add_gauges(const name& which) {
  auto gauge = [&](const char* title, const char* help,
                   double (*value)(const feed_report&)) {
    auto read = [this, which, value] {
      std::lock_guard guard{mutex_};
      auto& reader = readers_.at(which);
      return reader.is_read_here() ? value(reader.last) : 0.0;
    };
    auto made = metrics_.computed(
        title, help, read, {{"region", which.first}, {"stream", which.second}});
    std::lock_guard guard{mutex_};
    gauges_.push_back(std::move(made));
  };
  gauge("troupe_feed_reading", "1 while this node is reading the stream.",
        [](const feed_report& x) { return x.trouble.empty() ? 1.0 : 0.0; });
  gauge("troupe_feed_paused", "1 while an operator has paused the feed.",
        [](const feed_report& x) { return x.paused ? 1.0 : 0.0; });
  gauge("troupe_feed_lag", "Messages waiting in the stream or its reader.",
        [](const feed_report& x) { return static_cast<double>(x.lag); });
  gauge("troupe_feed_oldest_seconds",
        "Age of the oldest unprocessed stream message.",
        [](const feed_report& x) { return seconds_since(x.open_since); });
  gauge("troupe_feed_behind",
        "Partitions that are behind the rest of the feed.",
        [](const feed_report& x) { return static_cast<double>(x.behind); });
  gauge(
      "troupe_feed_held", "Partitions blocked by a failing message.",
      [](const feed_report& x) { return static_cast<double>(x.held.size()); });
}

health::problems feed_watch::check() const {
  health::problems out;
  std::lock_guard guard{mutex_};
  for (auto& [which, reader] : readers_) {
    if (!reader.is_read_here())
      continue;
    health::feed_state state{which.first, which.second, reader.last.trouble,
                             reader.last.paused, reader.last.last};
    for (auto& one : reader.last.held)
      state.blocking.push_back({0, one.number, one.tries, one.why});
    health::check_feed(state, out);
  }
  return out;
}

} // namespace troupe
