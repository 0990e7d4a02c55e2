#pragma once

#include <cstddef>

/// Numbers on links and in files: unsigned, the lowest byte first.
namespace troupe::little_endian {

template <class T>
void put(char* to, T x) {
  for (std::size_t i = 0; i < sizeof(T); ++i)
    to[i] = static_cast<char>(x >> (8 * i));
}

template <class T>
T get(const char* from) {
  T result = 0;
  for (std::size_t i = 0; i < sizeof(T); ++i)
    result |= static_cast<T>(static_cast<T>(static_cast<unsigned char>(from[i]))
                             << (8 * i));
  return result;
}

} // namespace troupe::little_endian
