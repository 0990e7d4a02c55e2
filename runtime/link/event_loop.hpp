#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <thread>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include <troupe/cluster/link/transport.hpp>

namespace troupe::link {

class peer_link;

/// The transport's thread, which is one of two that take turns (Leader and
/// Followers, after Schmidt).
///
/// The one in charge runs the io_context. What the frames of a read cause it
/// does itself, since waking another thread takes longer than most messages do.
/// That may take long, so it lets go of the io_context meanwhile. If it is not
/// back after `patience` or two, the other one takes charge, has the rest of
/// that work done by others, and they have changed places: nothing that a
/// user's handler does holds up a link.
///
/// Threads: `gather` from any; `then` and `flush` in the io_context's handlers;
///          the rest by one thread at a time, which may be one of the two.
class event_loop {
public:
  /// The transport's own loop has the number 0.
  explicit event_loop(boost::asio::io_context& io, std::size_t number = 0);
  ~event_loop();
  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;

  void start();
  /// Afterwards no handler runs any more; such work may.
  void stop();
  /// Waits for that, unless it is what calls this.
  void join();

  /// Work to do when the handler that says so has returned.
  void then(deferred_work* what) { next_ = what; }

  /// Whether the caller is one of the two threads.
  bool on_its_thread() const;
  /// The number of the caller's loop.
  static std::size_t number_here();
  /// True: the caller is the thread in charge, and will have `x` write when it
  /// is through with what it does. False: somebody has to wake that thread.
  bool gather(peer_link& x);
  /// Those that were gathered write now.
  void flush();
  /// Another thread will have `x` write soon, or else the one in charge will.
  void see_that_it_writes(peer_link& x);

private:
  void run(int me, bool in_charge);
  bool attend();
  bool has_several_to_write();
  std::uint64_t let_go();
  bool perform(deferred_work& what);
  bool stand_by(int me);
  void take_charge(int me);
  void watch(std::chrono::nanoseconds in);
  void wait_for_late();

  boost::asio::io_context& io_;
  const std::size_t number_;
  std::thread threads_[2];
  std::atomic<bool> ending_{false};

  // Odd while nobody runs the io_context; it only grows.
  std::atomic<std::uint64_t> turn_{1};
  int timer_; // a timerfd(2), by which the other one looks
  std::atomic<std::chrono::steady_clock::time_point> due_{}; // when it goes off

  boost::asio::posix::basic_stream_descriptor<
      boost::asio::io_context::executor_type>
      late_;                          // a timerfd(2), for `unsure_`
  std::atomic<bool> late_set_{false}; // it goes off

  // Of the thread in charge.
  bool both_run_ = false;
  deferred_work* next_ = nullptr;
  deferred_work* under_way_ = nullptr;

  std::mutex mutex_; // guards what follows
  int in_charge_ = 0;
  std::vector<peer_link*> gathered_;
  std::vector<peer_link*> unsure_;
};

} // namespace troupe::link
