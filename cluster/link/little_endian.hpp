#pragma once

#include <cstddef>

namespace troupe::link {

template <class T>
void put_number(char* to, T x) {
  for (std::size_t i = 0; i < sizeof(T); ++i)
    to[i] = static_cast<char>(x >> (8 * i));
}

template <class T>
T get_number(const char* from) {
  T result = 0;
  for (std::size_t i = 0; i < sizeof(T); ++i)
    result |= static_cast<T>(static_cast<unsigned char>(from[i])) << (8 * i);
  return result;
}

} // namespace troupe::link
