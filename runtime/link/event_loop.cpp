#include <troupe/runtime/link/event_loop.hpp>

#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

#include <sys/resource.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <troupe/actors/scheduling/run_soon.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/link/peer_link.hpp>

namespace troupe::link {

namespace {

constexpr std::chrono::nanoseconds patience = std::chrono::milliseconds{1};

// Before it writes to several links it looks for so long what else has come,
// which may cause more for them.
constexpr auto gathering = std::chrono::microseconds{100};

int make_timer(int flags = 0) {
  auto fd = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | flags);
  if (fd < 0)
    throw std::system_error{errno, std::generic_category(), "timerfd_create"};
  return fd;
}

void set(int timer, std::chrono::nanoseconds in) {
  itimerspec once{};
  once.it_value.tv_nsec = in.count();
  ::timerfd_settime(timer, 0, &once, nullptr);
}

// Which loop's thread this is, and which of the two.
thread_local const event_loop* mine = nullptr;
thread_local int my_number = 0;

} // namespace

event_loop::event_loop(boost::asio::io_context& io, std::size_t number)
    : io_(io),
      number_(number),
      timer_(make_timer()),
      late_(io, make_timer(TFD_NONBLOCK)) {
  wait_for_late();
}

event_loop::~event_loop() {
  stop();
  join();
  ::close(timer_);
}

void event_loop::start() {
  turn_ = 0;
  threads_[0] = std::thread{[this] { run(0, true); }};
}

void event_loop::stop() {
  io_.stop();
  ending_ = true;
  watch({});
  for (auto turn = turn_.load(); turn % 2 == 0; turn = turn_.load())
    turn_.wait(turn);
}

void event_loop::join() {
  // The first one makes the second one: in this order.
  for (auto& x : threads_)
    if (x.joinable() && x.get_id() != std::this_thread::get_id())
      x.join();
}

void event_loop::run(int me, bool in_charge) {
  name_thread(number_ == 0 ? thread_name{"troupe.link"}
                           : thread_name{"troupe.read"});
  run_soon(0, time_slice::batch);
  mine = this;
  my_number = me;
  while ((in_charge || stand_by(me)) && attend())
    in_charge = false;
}

// False: all has ended. True: the other one is in charge now.
bool event_loop::attend() {
  while (io_.run_one() > 0) {
    auto begun = std::chrono::steady_clock::now();
    do {
      if (!has_several_to_write())
        flush();
      for (auto* work = std::exchange(next_, nullptr); work; flush()) {
        if (!perform(*work))
          return true;
        if (!work->continues())
          break;
      }
    } while (has_several_to_write()
             && std::chrono::steady_clock::now() - begun < gathering
             && io_.poll_one() > 0);
    flush();
  }
  let_go();
  return false;
}

bool event_loop::has_several_to_write() {
  std::lock_guard guard{mutex_};
  return gathered_.size() > 1;
}

// Nobody runs the io_context now.
std::uint64_t event_loop::let_go() {
  auto turn = ++turn_;
  if (ending_)
    turn_.notify_all();
  return turn;
}

// True: still in charge afterwards.
bool event_loop::perform(deferred_work& what) {
  try {
    if (!both_run_)
      threads_[1] = std::thread{[this, nice = ::getpriority(PRIO_PROCESS, 0)] {
        // `run_soon` has the kernel reset it for new threads.
        ::setpriority(PRIO_PROCESS, 0, nice);
        run(1, false);
      }};
    both_run_ = true;
  } catch (const std::system_error&) { // none is to be had: perhaps next time
  }
  under_way_ = &what;
  auto allowed = patience + what.expected_time();
  auto away = let_go();
  // While work comes and ends the timer is put off, and wakes nobody.
  auto now = std::chrono::steady_clock::now();
  if (due_.load() - now < allowed) {
    due_ = now + 2 * allowed;
    watch(2 * allowed);
  }
  what.run();
  return turn_.compare_exchange_strong(away, away + 1);
}

void event_loop::watch(std::chrono::nanoseconds in) {
  if (!ending_)
    set(timer_, in);
  if (ending_) // also if that has just put off the end
    set(timer_, std::chrono::nanoseconds{1});
}

// True: in charge. False: all has ended.
bool event_loop::stand_by(int me) {
  while (!ending_) {
    std::uint64_t times;
    while (::read(timer_, &times, sizeof times) < 0 && errno == EINTR)
      ;
    auto turn = turn_.load();
    if (!ending_ && turn % 2 != 0
        && std::chrono::steady_clock::now() >= due_.load()
        && turn_.compare_exchange_strong(turn, turn + 1)) {
      take_charge(me);
      return true;
    }
  }
  return false;
}

void event_loop::take_charge(int me) {
  {
    std::lock_guard guard{mutex_};
    in_charge_ = me;
  }
  under_way_->hand_over();
  flush();
}

bool event_loop::on_its_thread() const {
  return mine == this;
}

std::size_t event_loop::number_here() {
  return mine ? mine->number_ : 0;
}

bool event_loop::gather(peer_link& x) {
  if (!on_its_thread())
    return false;
  std::lock_guard guard{mutex_};
  if (in_charge_ != my_number)
    return false;
  gathered_.push_back(&x);
  return true;
}

void event_loop::flush() {
  std::vector<peer_link*> all;
  while (!ending_) {
    all.clear();
    {
      std::lock_guard guard{mutex_};
      all.swap(gathered_);
    }
    if (all.empty())
      return;
    for (auto* x : all)
      x->flush();
  }
}

void event_loop::see_that_it_writes(peer_link& x) {
  {
    std::lock_guard guard{mutex_};
    unsure_.push_back(&x);
  }
  if (!late_set_.exchange(true))
    set(late_.native_handle(), patience);
}

void event_loop::wait_for_late() {
  late_.async_wait(late_.wait_read, [this](boost::system::error_code e) {
    if (e)
      return;
    std::uint64_t times;
    (void)!::read(late_.native_handle(), &times, sizeof times);
    std::vector<peer_link*> all;
    late_set_ = false; // who comes from here on sets it again
    {
      std::lock_guard guard{mutex_};
      all.swap(unsure_);
    }
    for (auto* x : all)
      x->write_if_late();
    wait_for_late();
  });
}

} // namespace troupe::link
