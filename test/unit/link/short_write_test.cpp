// A socket that takes only a part, at the worst moment.
#include <test/unit/link/transport_fixture.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>

#include <semaphore>
#include <thread>
#include <utility>

#include <dlfcn.h>
#include <sched.h>
#include <sys/socket.h>

#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

namespace {

// Released by the next write of this thread, of which little is taken.
thread_local std::counting_semaphore<>* at_short_write = nullptr;
// Runs before this thread's next write that is not cut short.
thread_local std::function<void()>* before_whole_write = nullptr;

bool run_only_on(int processor) {
  cpu_set_t one{};
  CPU_SET(processor, &one);
  return ::sched_setaffinity(0, sizeof one, &one) == 0;
}

} // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" ssize_t sendmsg(int socket, const msghdr* what, int flags) {
  static auto* const real =
      reinterpret_cast<decltype(&sendmsg)>(::dlsym(RTLD_NEXT, "sendmsg"));
  auto* waiting = std::exchange(at_short_write, nullptr);
  if (waiting == nullptr) {
    if (auto* hook = std::exchange(before_whole_write, nullptr))
      (*hook)();
    return real(socket, what, flags);
  }
  waiting->release();
  return ::send(socket, what->msg_iov->iov_base, 1, flags);
}

// The sender shares a processor with the transport's thread, which gives way
// whenever it has woken the sender: so also in the moment in which it unlocks.
TEST_CASE("transport: a sender writes nothing ahead of what the transport's "
          "thread has left over",
          "[unit][link]") {
  auto what = quick();
  what.threads = 1; // `on_each` must run on the thread that writes
  what.ack_bytes = 1;
  what.ping_interval = 10min;
  what.silence_timeout = 1h;
  std::counting_semaphore<> next_step{0};
  std::counting_semaphore<> has_sent{0};
  test_node a{who(1), what};
  test_node b{who(2), what};
  a.on_each = [&](node_id, lane, std::uint8_t, std::string_view) {
    next_step.release();
    has_sent.acquire();
    at_short_write = &next_step; // of the acknowledgement
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  a.send(b, "first");
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
  const int processor = ::sched_getcpu();
  const bool gives_way = a.at_once([&] {
    const sched_param none{};
    return run_only_on(processor)
           && ::sched_setscheduler(0, SCHED_IDLE, &none) == 0;
  });
  if (!gives_way)
    WARN("this machine does not let a thread give way: the order is by chance");
  bool was_short = true;
  const std::string text(20'000, 'x'); // too long to be written at once
  std::thread handler{[&] {
    run_only_on(processor);
    after_messages::begin();
    b.send(a, "now");
    next_step.acquire();
    a.send(b, text);
    has_sent.release();
    // Encrypted links write in another way, and keep the rest themselves.
    if (!usual_protection().own)
      was_short = next_step.try_acquire_for(patience);
    after_messages::end();
  }};
  handler.join();
  REQUIRE(was_short);
  a.send(b, "last");
  REQUIRE(b.wait([&] { return b.frames.size() == 3 || !b.closed.empty(); }));
  const std::lock_guard guard{b.mutex};
  REQUIRE(b.closed.empty());
  CHECK(b.frames[1].payload == text);
}

TEST_CASE("transport: a sender waits while the rest of a frame is written",
          "[unit][link]") {
  if (usual_protection().own)
    return; // encrypted links do not pass the hook
  auto what = quick();
  what.threads = 1; // a reader may write the rest, and has no hook
  what.ping_interval = 10min;
  what.silence_timeout = 1h;
  std::counting_semaphore<> was_short{0};
  std::function<void()> interrupt;
  test_node a{who(1), what};
  test_node b{who(2), what};
  interrupt = [&] {
    std::this_thread::sleep_for(1ms); // senders write only to a quiet link
    std::thread{[&] { a.send(b, "third"); }}.join();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  a.send(b, "first");
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
  a.at_once([&] {
    at_short_write = &was_short;
    before_whole_write = &interrupt;
    return a.send(b, "second");
  });
  REQUIRE(was_short.try_acquire_for(patience));
  REQUIRE(b.wait([&] { return b.frames.size() == 3 || !b.closed.empty(); }));
  const std::lock_guard guard{b.mutex};
  REQUIRE(b.closed.empty());
  CHECK(b.frames[1].payload == "second");
}
