#pragma once

#include <algorithm>
#include <deque>
#include <memory>

#include <troupe/runtime/link/event_loop.hpp>
#include <troupe/runtime/link/net.hpp>

namespace troupe::link {

/// A loop that reads from connections in place of the transport's thread.
struct reader {
  explicit reader(std::size_t number) : loop(io, number) {}

  asio::io_context io{1};
  event_loop loop;
  asio::executor_work_guard<executor> work{io.get_executor()};
  /// Each of its connections has a copy.
  std::shared_ptr<void> in_use = std::make_shared<char>();
};

/// Threads: one at a time.
class reader_pool {
public:
  explicit reader_pool(std::size_t threads) {
    while (threads > 1 && readers_.size() < threads)
      readers_.emplace_back(readers_.size() + 1);
  }

  /// Null if the transport's thread reads.
  reader* least_used() {
    auto found = std::ranges::min_element(
        readers_, {}, [](reader& one) { return one.in_use.use_count(); });
    return found == readers_.end() ? nullptr : &*found;
  }

  void start() { each(&event_loop::start); }
  void stop() { each(&event_loop::stop); }
  void join() { each(&event_loop::join); }

private:
  void each(void (event_loop::*step)()) {
    for (auto& one : readers_)
      (one.loop.*step)();
  }

  std::deque<reader> readers_;
};

} // namespace troupe::link
