#pragma once

#include <cstddef>

#include <pthread.h>

namespace troupe {

/// The name of a thread in `top` and `perf`.
class thread_name {
public:
  template <std::size_t N>
  // NOLINTNEXTLINE(*-avoid-c-arrays): it takes the length of a literal.
  constexpr thread_name(const char (&text)[N]) : text_(text) {
    static_assert(N <= 16, "Linux refuses longer names");
  }

  void apply_to_this_thread() const {
    ::pthread_setname_np(::pthread_self(), text_);
  }

private:
  const char* text_;
};

inline void name_thread(thread_name name) {
  name.apply_to_this_thread();
}

} // namespace troupe
