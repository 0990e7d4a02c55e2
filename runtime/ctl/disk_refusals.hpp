#pragma once

#include <utility>

#include <troupe/runtime/ctl/failure.hpp>
#include <troupe/runtime/log/result.hpp>

/// What a data directory refuses ends the command.
namespace troupe::ctl {

[[noreturn]] inline void refuse(const disk::refusal& why) {
  throw failure{exit_code::refused, why.what};
}

template <class T>
T take(disk::result<T> x) {
  if (!x)
    refuse(x.error());
  return std::move(*x);
}

inline void check(const disk::result<void>& x) {
  if (!x)
    refuse(x.error());
}

} // namespace troupe::ctl
