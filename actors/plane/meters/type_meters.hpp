#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include <troupe/actors/plane/meters/latency_histogram.hpp>

namespace troupe {

/// The measurements of one message type in one region. As a sink, it takes the
/// samples of its handler, whose weights add up to the number of runs.
struct type_meter final : latency_sink {
  explicit type_meter(latency_sink& of_region) : all_handlers(of_region) {}

  void add(boot_time duration, std::uint32_t weight) override {
    handler.add(duration, weight);
    all_handlers.add(duration, weight);
  }

  latency_sink& all_handlers;
  latency_histogram handler;
  latency_histogram request;
  std::atomic<std::uint64_t> runs{0}; // exact, but only of entities
  std::atomic<std::uint64_t> errors{0};
};

/// Only samples, errors, batches and procedures look their type up.
///
/// Threads: any.
class type_meters {
public:
  explicit type_meters(latency_sink& all_handlers)
      : all_handlers_(all_handlers) {}

  type_meter& of(std::string_view type) {
    constexpr std::size_t types_max = 256;
    std::lock_guard guard{mutex_};
    if (auto found = meters_.find(type); found != meters_.end())
      return found->second;
    bool fits =
        meters_.size() < types_max && type.size() <= 256 && !type.empty();
    return meters_
        .try_emplace(std::string{fits ? type : "(others)"}, all_handlers_)
        .first->second;
  }

  void each(auto visit) {
    std::lock_guard guard{mutex_};
    for (auto& [type, meter] : meters_)
      visit(type, meter);
  }

private:
  latency_sink& all_handlers_;
  std::mutex mutex_;
  std::map<std::string, type_meter, std::less<>> meters_;
};

} // namespace troupe
