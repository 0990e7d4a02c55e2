#pragma once

#include <cstdint>

#ifdef __linux__
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#endif

namespace troupe {

/// For how long a thread may run before another one gets its turn, in
/// nanoseconds. Both are less than what Linux gives others, 0.7 ms at least.
enum class time_slice : std::uint64_t {
  moment = 100'000,
  batch = 600'000, // in less, threads push each other out of the caches
};

/// Has the system run the calling thread soon after it is woken, however busy
/// the machine is: for threads that do little at a time, and that leases wait
/// for. `nicer`: by how much its nice value goes down too, if that is allowed.
///
/// Linux 6.12 and later take a thread's wish for short slices, and let one with
/// shorter slices go first (Documentation/scheduler/sched-eevdf.rst). Earlier
/// ones ignore it. Threads that somebody gave another policy keep it.
inline void run_soon(int nicer = 0,
                     time_slice length = time_slice::moment) noexcept {
#ifdef __linux__
  if (::sched_getscheduler(0) != SCHED_OTHER)
    return;
  auto nice = ::getpriority(PRIO_PROCESS, 0); // of a thread, on Linux
  if (nicer > 0 && ::setpriority(PRIO_PROCESS, 0, nice - nicer) == 0)
    nice = ::getpriority(PRIO_PROCESS, 0);
  struct { // sched_setattr(2); glibc has no wrapper before 2.41
    std::uint32_t size;
    std::uint32_t policy;
    std::uint64_t flags;
    std::int32_t nice;
    std::uint32_t priority;
    std::uint64_t runtime; // the slice, in nanoseconds
    std::uint64_t deadline;
    std::uint64_t period;
  } wish{48, SCHED_OTHER, 0, nice, 0, static_cast<std::uint64_t>(length), 0, 0};
  static_assert(sizeof(wish) == 48);
  wish.flags = 1; // threads that it makes are as others
  (void)::syscall(SYS_sched_setattr, 0, &wish, 0);
#else
  (void)nicer;
  (void)length;
#endif
}

} // namespace troupe
