#include <troupe/runtime/typed/typed_timers.hpp>

#include <algorithm>
#include <string>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>

namespace troupe::detail {

timer_time cluster_now(const partition& self) {
  auto& plane = partition_runtime::of(self).plane();
  return timer_time{std::chrono::milliseconds{plane.time_ms(plane.now())}};
}

void set_timer(partition& self, std::string_view key, std::string_view name,
               timer_time due, std::chrono::milliseconds period,
               const google::protobuf::Message* message) {
  constexpr timer_time latest{std::chrono::years{10'000}};
  auto& runtime = partition_runtime::of(self);
  auto& registered = runtime.own_registrations();
  auto data = message ? message->SerializePartialAsString() : "";
  key_timer next{key, name, {}, data, std::clamp(due, {}, latest), period};
  if (message)
    next.type = message->GetDescriptor()->full_name();
  if (runtime.life.has_loaded())
    return registered.timers.set(next);
  registered.when_loaded([&registered, next, data, key = std::string{key},
                          name = std::string{name}] {
    registered.timers.set({key, name, next.type, data, next.due, next.period});
  });
}

} // namespace troupe::detail
