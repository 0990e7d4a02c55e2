#include <algorithm>
#include <cstdint>
#include <thread>

#include <test/catch.hpp>

#include <troupe/actors/scheduling/run_soon.hpp>

#include <sys/syscall.h>
#include <unistd.h>

namespace {

// Of the calling thread, in nanoseconds; 0 before Linux 6.12.
std::uint64_t slice() {
  std::uint64_t attributes[7] = {}; // struct sched_attr
  if (::syscall(SYS_sched_getattr, 0, attributes, sizeof(attributes), 0) != 0)
    return 0;
  return attributes[3];
}

} // namespace

TEST_CASE("run_soon: it concerns one thread, and none that it makes",
          "[actor][scheduling]") {
  auto usual = slice();
  auto nice = ::getpriority(PRIO_PROCESS, 0);
  std::thread{[&] {
    troupe::run_soon(5);
    CHECK(slice() == (usual > 0 ? 100'000 : 0));
    auto own = ::getpriority(PRIO_PROCESS, 0);
    CHECK(own <= nice);
    std::thread{[&] {
      CHECK(slice() == usual);
      // Who makes it gives on no negative nice value: sched(7).
      CHECK(::getpriority(PRIO_PROCESS, 0) == std::max(own, 0));
    }}.join();
  }}.join();
  CHECK(slice() == usual);
}
