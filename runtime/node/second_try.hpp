#pragma once

#include <troupe/runtime/log/result.hpp>

namespace troupe {

/// For reads of a partition's state. What cannot be read counts as damaged, and
/// waits for a person: one call that fails is too little for that. Nor would
/// it help to start the node again, as the error advises.
template <class Read>
auto with_second_try(Read read) {
  auto found = read();
  if (found || !found.error().may_pass())
    return found;
  found = read();
  if (found || !found.error().may_pass())
    return found;
  auto why = found.error();
  why.what = why.what.substr(0, why.what.rfind("; "));
  return decltype(found){why};
}

} // namespace troupe
