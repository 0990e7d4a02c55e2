#include <troupe/runtime/node/telemetry/event_rows.hpp>

#include <troupe/cluster/map/event_kind.hpp>

namespace troupe {

management::event_row to_row(const proto::Event& event) {
  management::event_row row;
  row.seq = event.seq();
  row.kind = name_of(event.kind());
  row.time_ms = static_cast<std::int64_t>(event.time_ms());
  row.region = event.region();
  if (event.has_partition())
    row.partition = event.partition();
  row.epoch = epoch{event.epoch()};
  row.node = event.node_name();
  row.to = event.to_name();
  row.cause = event.cause();
  auto ms = [](std::uint64_t us) { return static_cast<double>(us) / 1000; };
  if (event.duration_us() > 0 || event.has_partition())
    row.duration_ms = ms(event.duration_us());
  if (event.kind() == proto::EVENT_KIND_PARTITION_STARTED)
    row.move_ms = ms(event.move_us());
  row.detail = event.text();
  row.message_type = event.message_type();
  return row;
}

} // namespace troupe
