// Erases the records that deduplicate calls, once no retry needs them.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

duty expire_replies(host_parts& host) {
  auto& recorded = host.data.recorded();
  auto& now = host.context.now.wall;
  // Late, to expire many records with one write.
  return {[&] {
            return time_until(recorded.expiries.earliest(), now - 200ms, 1min);
          },
          [&] {
            return recorded.expire(now, host.data.running, host.context.own());
          }};
}

// Usually they share the log entry of other work, and none is left for this.
duty erase_confirmed_results(host_parts& host) {
  auto due = std::make_shared<duty::time>();
  auto& now = host.context.now.steady;
  return {[&, due] {
            return host.results.has_confirmed() ? *due - now : duty::never;
          },
          [&, due] {
            *due = now + 200ms;
            host.results.erase_confirmed();
            return host.results.has_confirmed();
          }};
}

duty expire_cursors(host_parts& host) {
  auto& data = host.data;
  return {[&]() -> duty::time {
            auto next = data.clients().next_expiry();
            if (next == uptime::max())
              return duty::never;
            return std::min<uptime>(next - data.running, 1min);
          },
          [&] {
            return data.clients().expire(data.running, host.config.idle_cursors,
                                         data.limits.page_records);
          }};
}

} // namespace troupe::entities
