#include <troupe/runtime/typed/typed_timers.hpp>

#include <stdexcept>
#include <string>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::detail {

timer_time cluster_now(const partition& self) {
  auto& plane = partition_runtime::of(self).plane();
  return timer_time{
      std::chrono::milliseconds{plane.clock().time_ms(plane.now())}};
}

void set_timer(partition& self, std::string_view key, std::string_view name,
               timer_time due, std::chrono::milliseconds period,
               const google::protobuf::Message* message) {
  auto& runtime = partition_runtime::of(self);
  auto& region = *runtime.plane().find(self.region());
  if (!key.empty() && region.partition_for(key) != self.number())
    throw std::invalid_argument{
        "the timer's key '" + for_people(key, 100)
        + "' belongs to another partition: send that key a message, or use the "
          "empty key for a timer of this partition"};
  auto& registered = runtime.own_registrations();
  auto data = message ? message->SerializePartialAsString() : "";
  key_timer next{key, name, {}, data, due, period};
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
