#include <troupe/runtime/support/no_descriptors.hpp>

#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe {

void warn_of_no_descriptors() {
  static auto& said = *new complaints; // a node may run during `exit`
  if (said.add("", "no descriptors"))
    logger().warn(
        "no descriptors are left: operations that need a file descriptor are "
        "waiting; raise the limit (ulimit -n), or look for a leak");
}

} // namespace troupe
