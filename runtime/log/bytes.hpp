#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/little_endian.hpp>

/// Numbers and bytes in files.
namespace troupe::disk {

using little_endian::get;
using little_endian::put;

template <class T>
void put(std::string& to, T x) {
  to.resize(to.size() + sizeof(T));
  put(to.data() + to.size() - sizeof(T), x);
}

/// `to` must be a power of two.
constexpr std::uint64_t round_up(std::uint64_t x, std::uint64_t to) {
  return (x + to - 1) & ~(to - 1);
}

} // namespace troupe::disk
