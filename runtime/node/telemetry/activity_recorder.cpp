#include <troupe/runtime/node/telemetry/activity_recorder.hpp>

#include <condition_variable>
#include <numeric>
#include <utility>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/runtime/node/telemetry/process_metrics.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

static constexpr std::uint64_t activity_step_ms =
    activity_history::step.count();

static region_reading reading_of(const region_plane& region) {
  auto& meter = *region.meter;
  return {.calls = region.calls(),
          .errors = std::accumulate(meter.errors.begin(), meter.errors.end(),
                                    std::uint64_t{0}),
          .requests = meter.request.histogram.buckets(),
          .late_timers = meter.late_timers,
          .outbox_messages = meter.outbox_messages,
          .parked_messages = meter.parked_messages,
          .entities = meter.entities,
          .is_counting = meter.uncounted > 0};
}

static activity_history::readings readings_by_type(region_meter& meter) {
  activity_history::readings out;
  meter.by_type.each([&](const std::string& type, const type_meter& one) {
    auto handlers = one.handler.buckets();
    out[type] = {.calls = one.runs > 0 ? one.runs.load() : handlers.total(),
                 .errors = one.errors,
                 .requests = one.request.buckets(),
                 .handlers = handlers};
  });
  return out;
}

activity_recorder::activity_recorder(
    region_table& regions, std::function<std::uint64_t()> memory_limit,
    std::string directory)
    : regions_(regions),
      memory_limit_(std::move(memory_limit)),
      directory_(std::move(directory)),
      step_number_(wall_ms() / activity_step_ms),
      step_began_(boot_now()),
      cpu_seconds_(cpu_seconds()),
      thread_([this](const std::stop_token& stop) { run(stop); }) {
}

proto::NodeActivity activity_recorder::read(const proto::ActivityQuery& query) {
  std::lock_guard guard{mutex_};
  end_step_if_due();
  auto out = history_.read(query);
  out.MergeFrom(resources_);
  out.set_memory_bytes(resident_bytes());
  out.set_memory_limit_bytes(memory_limit_());
  return out;
}

void activity_recorder::run(const std::stop_token& stop) {
  name_thread("troupe.history");
  std::condition_variable_any timer;
  while (!stop.stop_requested()) {
    auto disk =
        disk_space_at(directory_).value_or(disk_space{}); // this may block
    std::unique_lock guard{mutex_};
    resources_.set_disk_free_bytes(disk.free);
    resources_.set_disk_bytes(disk.size);
    std::chrono::milliseconds rest{activity_step_ms
                                   - wall_ms() % activity_step_ms};
    timer.wait_for(guard, stop, rest, [] { return false; });
    end_step_if_due();
  }
}

void activity_recorder::end_step_if_due() {
  auto number = wall_ms() / activity_step_ms;
  if (std::exchange(step_number_, number) == number)
    return;
  auto now = boot_now();
  auto elapsed = now - std::exchange(step_began_, now);
  activity_history::readings readings;
  for (auto* region : regions_.all()) {
    // The region of a feed's reader gets only the requests of operators.
    if (!feed::reader_region::from(region->name))
      readings[region->name] = reading_of(*region);
    auto& meter = *region->meter;
    history_.add_types(region->name, readings_by_type(meter), elapsed);
    for (auto* latency : {&meter.request, &meter.queue, &meter.commit})
      latency->reset_probability();
  }
  history_.add(std::move(readings), elapsed);
  auto cpu = cpu_seconds();
  resources_.set_cpu(
      static_cast<float>((cpu - std::exchange(cpu_seconds_, cpu))
                         / std::chrono::duration<double>{elapsed}.count()));
}

} // namespace troupe
