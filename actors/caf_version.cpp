#include <troupe/actors/caf_version.hpp>

#include <cstdio>
#include <cstdlib>

namespace troupe {

// `caf::detail::global_meta_objects()`, which every program of CAF 0.18 or
// later contains.
[[gnu::weak]] void later_caf() asm("_ZN3caf6detail19global_meta_objectsEv");

[[gnu::constructor(101)]] void refuse_later_caf() {
  if (!later_caf)
    return;
  (void)std::fputs(
      "troupe needs CAF 0.17, but this program also links CAF 0.18, 1.x or "
      "later. "
      "Both define the same symbols. Link only 0.17, or call the cluster from "
      "a "
      "separate program with troupe::client, which needs no CAF.\n",
      stderr);
  std::_Exit(EXIT_FAILURE);
}

} // namespace troupe
