// Copies, seals and purges. While the partition serves, the pages are paced.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

duty advance_split(host_parts& host) {
  auto time_to_page = [&] {
    if (!host.splits.has_work())
      return duty::never;
    return host.splits.is_serving()
               ? host.split_pace.next_page(host.data.insertions())
                     - host.context.now.steady
               : duty::time{};
  };
  return {time_to_page, [&, time_to_page] {
            auto& clock = host.context.environment;
            auto began = clock.read_clock();
            host.splits.work();
            host.split_pace.worked(began, clock.read_clock(),
                                   host.data.insertions());
            return time_to_page() <= duty::time{};
          }};
}

} // namespace troupe::entities
