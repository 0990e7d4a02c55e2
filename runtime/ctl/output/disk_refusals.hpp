#pragma once

#include <utility>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/log/result.hpp>

/// What a data directory refuses ends the command.
namespace troupe::ctl {

[[noreturn]] inline void refuse(const disk::refusal& why) {
  throw failure{exit_code::refused, why.what};
}

/// Not for want of room or rights, nor of another node or release.
inline bool is_damage(const disk::refusal& why) {
  using enum disk::errc;
  return why.code == corrupt
         || (why.code == io && !why.for_descriptors && !why.for_rights)
         || why.code == not_found;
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
