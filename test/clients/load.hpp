// A closed-loop load for a client or for a node, which checks every reply.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <filesystem>
#include <iostream>
#include <mutex>
#include <string>
#include <vector>

#include "counter.hpp"

namespace tally {

/// Each lane calls its own key, one call after another, so each total must
/// follow the one before. The load ends when the file `stop` appears, or in
/// time.
class load {
public:
  using callback = std::function<void(const troupe::reply<Total>&)>;
  using call_function = std::function<void(const std::string& key, callback)>;

  load(call_function call, std::int64_t step)
      : call_(std::move(call)), step_(step) {}

  /// Prints one line of JSON.
  void run(const std::string& prefix, std::size_t lanes, double seconds) {
    using clock = std::chrono::steady_clock;
    auto began = clock::now();
    auto elapsed = [&] {
      return std::chrono::duration<double>{clock::now() - began}.count();
    };
    for (std::size_t i = 0; i < lanes; ++i)
      lanes_.push_back({prefix + std::to_string(i)});
    running_ = lanes;
    for (auto& one : lanes_)
      next(one);
    std::unique_lock guard{mutex_};
    while (!ended_.wait_for(guard, std::chrono::milliseconds{50},
                            [&] { return running_ == 0; }))
      is_stopping_ = elapsed() > seconds || std::filesystem::exists("stop");
    std::cout << R"({"seconds":)" << elapsed() << R"(,"ok":)" << ok_
              << R"(,"unknown":)" << unknown_ << R"(,"failed":)" << failed_
              << R"(,"wrong":)" << wrong_ << '}' << std::endl;
  }

private:
  struct lane {
    std::string key;
    std::int64_t total = 0;
    /// What calls with an unknown outcome can still add, at any later time.
    std::int64_t pending = 0;
  };

  void next(lane& one) {
    call_(one.key, [this, &one](const troupe::reply<Total>& result) {
      count(one, result);
      if (!is_stopping_)
        return next(one);
      std::lock_guard guard{mutex_};
      if (--running_ == 0)
        ended_.notify_one();
    });
  }

  void count(lane& one, const troupe::reply<Total>& result) {
    if (result) {
      ++ok_;
      auto late = result->total() - step_ - one.total;
      wrong_ += late < 0 || late > one.pending;
      one.total = result->total();
      one.pending = std::max<std::int64_t>(one.pending - late, 0);
      return;
    }
    bool is_unknown = result.code() == troupe::errc::outcome_unknown;
    one.pending += is_unknown ? step_ : 0;
    if (++(is_unknown ? unknown_ : failed_) < 5)
      std::cerr << to_string(result.code()) << ": " << result.why() << '\n';
  }

  const call_function call_;
  const std::int64_t step_;
  std::vector<lane> lanes_;
  std::int64_t ok_ = 0, unknown_ = 0, failed_ = 0,
               wrong_ = 0; // of the callbacks
  std::atomic<bool> is_stopping_{false};
  std::mutex mutex_;
  std::condition_variable ended_;
  std::size_t running_ = 0;
};

inline Add add(std::int64_t by) {
  Add request;
  request.set_by(by);
  return request;
}

} // namespace tally
