#pragma once

#include <troupe/runtime/log/result.hpp>

namespace troupe::disk {

/// Unreadable data counts as damaged, and one failure is too little evidence.
/// After a second, the error's advice to restart the node is removed.
template <class Read>
auto with_one_retry(Read read) {
  auto found = read();
  if (found || !found.error().may_pass())
    return found;
  found = read();
  if (found || !found.error().may_pass())
    return found;
  auto reason = found.error();
  reason.what = reason.cause();
  return decltype(found){reason};
}

} // namespace troupe::disk
