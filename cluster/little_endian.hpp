#pragma once

#include <boost/endian/conversion.hpp>

/// Numbers on links and in files: unsigned, the lowest byte first.
namespace troupe::little_endian {

template <class T>
void put(char* to, T x) {
  boost::endian::endian_store<T, sizeof(T), boost::endian::order::little>(
      reinterpret_cast<unsigned char*>(to), x);
}

template <class T>
T get(const char* from) {
  return boost::endian::endian_load<T, sizeof(T), boost::endian::order::little>(
      reinterpret_cast<const unsigned char*>(from));
}

} // namespace troupe::little_endian
