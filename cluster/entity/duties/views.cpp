// Builds indexes, runs migrations, and sends changes to mirrors.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

static duty awaited(duty one) {
  one.is_idle = [wait = one.time_to_work] { return wait() == duty::never; };
  return one;
}

duty build_views(host_parts& host) {
  return awaited(duty_of(host.views));
}

duty send_to_mirrors(host_parts& host) {
  return awaited(duty_of(host.mirrors));
}

} // namespace troupe::entities
