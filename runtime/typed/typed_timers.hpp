#pragma once

#include <chrono>
#include <string_view>

#include <troupe/actors/partition/partition.hpp>

/// The untyped side of the timers of a `typed_partition`.
namespace troupe::detail {

using timer_time = std::chrono::sys_time<std::chrono::milliseconds>;

timer_time cluster_now(const partition& self);
/// With a null message, it cancels the timer.
void set_timer(partition& self, std::string_view key, std::string_view name,
               timer_time due, std::chrono::milliseconds period,
               const google::protobuf::Message* message);

/// Whether `Actor` calls `set_timer` anywhere. It is right once `main` runs.
template <class Actor>
inline constinit bool has_timers = false;
template <class Actor>
inline const bool marks_timers = has_timers<Actor> = true;

} // namespace troupe::detail
