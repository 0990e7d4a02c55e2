#include <troupe/runtime/node/telemetry/handler_failures.hpp>

#include <utility>

namespace troupe {

auto handler_failures::at(const std::string& region) -> row& {
  auto& out = rows_[region];
  if (!out.all)
    out.all = &metrics_.count("troupe_handler_failures_total",
                              "Failures in message handlers and hooks.",
                              {{"region", region}});
  return out;
}

void handler_failures::expect(const std::string& region) {
  std::lock_guard guard{mutex_};
  at(region);
}

std::optional<std::uint64_t> handler_failures::add(const std::string& region,
                                                   boot_time now) {
  std::lock_guard guard{mutex_};
  auto& row = at(region);
  row.all->inc();
  if (row.told_at && now - *row.told_at < std::chrono::seconds{1}) {
    ++row.left_out;
    return std::nullopt;
  }
  row.told_at = now;
  return std::exchange(row.left_out, 0);
}

proto::Event to_event(handler_failure what, std::uint64_t wall_ms) {
  proto::Event out;
  out.set_kind(proto::EVENT_KIND_PARTITION_FAILED);
  out.set_local(true);
  out.set_time_ms(wall_ms);
  out.set_region(std::move(what.region));
  out.set_has_partition(true);
  out.set_partition(what.partition);
  out.set_epoch(what.epoch.value);
  out.set_cause(std::move(what.why));
  out.set_text(std::move(what.where) + " failed; the partition goes on");
  return out;
}

proto::Event to_event(dead_letter what, std::uint64_t wall_ms) {
  proto::Event out;
  out.set_kind(proto::EVENT_KIND_DEAD_LETTER);
  out.set_local(true);
  out.set_time_ms(wall_ms);
  out.set_region(std::move(what.region));
  out.set_has_partition(true);
  out.set_partition(what.partition);
  out.set_text(std::move(what.key));
  out.set_message_type(std::move(what.type));
  out.set_cause(std::string{to_string(what.why)});
  return out;
}

} // namespace troupe
