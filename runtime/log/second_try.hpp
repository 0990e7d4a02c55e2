#pragma once

#include <troupe/runtime/log/result.hpp>

namespace troupe::disk {

/// What cannot be read counts as damaged: one call that fails is too little for
/// that. Nor would it help to start the node again, as the error advises.
template <class Read>
auto with_second_try(Read read) {
  auto found = read();
  if (found || !found.error().may_pass())
    return found;
  found = read();
  if (found || !found.error().may_pass())
    return found;
  auto why = found.error();
  why.what = why.cause();
  return decltype(found){why};
}

} // namespace troupe::disk
