#pragma once

#include <utility>

#include <troupe/runtime/ctl/failure.hpp>
#include <troupe/runtime/log/result.hpp>

/// What a data directory refuses ends the command.
namespace troupe::ctl {

template <class T>
T take(disk::result<T> x) {
  if (!x)
    throw failure{exit_code::refused, x.error().what};
  return std::move(*x);
}

inline void check(const disk::result<void>& x) {
  if (!x)
    throw failure{exit_code::refused, x.error().what};
}

} // namespace troupe::ctl
