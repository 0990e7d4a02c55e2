#pragma once

#include <cstddef>
#include <cstdint>

namespace troupe {

/// So many bytes will be changed soon. A line that is not in this processor's
/// cache takes as long as hundreds of instructions, and ten that are asked for
/// together take little longer. Nothing is read: any address will do.
inline void prefetch(const void* from, std::size_t bytes = 1) {
  constexpr std::uintptr_t line = 64;
  auto begin = reinterpret_cast<std::uintptr_t>(from);
  auto one = [](std::uintptr_t at) {
#ifdef __x86_64__ // without -mprfchw the builtin gets the line to be read only
    asm volatile("prefetchw (%0)" : : "r"(at));
#else
    __builtin_prefetch(reinterpret_cast<const void*>(at), 1);
#endif
  };
#pragma GCC unroll 24
  for (std::uintptr_t at = 0; at + 1 < bytes; at += line)
    one(begin + at);
  one(begin + bytes - 1);
}

/// The same for members of one object, from the first to the last.
inline void prefetch(const void* first, const void* last) {
  prefetch(first, reinterpret_cast<std::uintptr_t>(last)
                      - reinterpret_cast<std::uintptr_t>(first) + 1);
}

/// Calls `use` for each of `all`, in order, and `warm` some turns before that.
template <class Range, class Warm, class Use>
void each_warmed(Range& all, Warm warm, Use use) {
  constexpr std::size_t ahead = 6;
  for (std::size_t i = 0; i < all.size() + ahead; ++i) {
    if (i < all.size())
      warm(all[i]);
    if (i >= ahead)
      use(all[i - ahead]);
  }
}

} // namespace troupe
