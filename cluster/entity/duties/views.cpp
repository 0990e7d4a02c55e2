// Builds indexes, runs migrations, and sends changes to mirrors.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

duty build_views(host_parts& host) {
  auto one = duty_of(host.views);
  one.is_idle = [&] { return host.views.time_to_work() == duty::never; };
  return one;
}

duty send_to_mirrors(host_parts& host) {
  auto one = duty_of(host.mirrors);
  one.is_idle = [&] { return host.mirrors.is_idle(); };
  return one;
}

} // namespace troupe::entities
