// Converts the data of a partition that has taken a newer format.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

duty upgrade_inboxes(host_parts& host) {
  auto& data = host.data;
  return {[&] { return data.is_upgrading() ? 0ns : duty::never; },
          [&] {
            data.resident().move_page(data.queues(), data.limits.page_records,
                                      host.context.now.wall);
            return data.is_upgrading();
          }};
}

duty count_states(host_parts& host) {
  auto& now = host.context.now.steady;
  auto next_page = std::make_shared<duty::time>();
  return {[&, next_page] {
            return host.data.needs_counting() ? *next_page - now : duty::never;
          },
          [&, next_page] {
            host.data.count_page();
            *next_page = now + 20ms;
            return false;
          }};
}

} // namespace troupe::entities
