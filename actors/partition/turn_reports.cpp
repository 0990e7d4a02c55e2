#include <troupe/actors/partition/turn_reports.hpp>

#include <algorithm>
#include <chrono>

#include <troupe/actors/partition/partition_runtime.hpp>

namespace troupe {

sender_limit turn_reports::limit_of(node_id router) const {
  auto& node = self_.plane().cfg();
  return sender_limit::of(node.settings, router == node.self);
}

std::size_t turn_reports::count_crowded() const {
  return std::ranges::count_if(table_.load_by_router(), [&](auto& one) {
    return one.first && one.second.reaches(limit_of(one.first).crowded());
  });
}

bool turn_reports::is_full(node_id router) const {
  auto& loads = table_.load_by_router();
  auto found = loads.find(router);
  return found != loads.end()
         && found->second.reaches(limit_of(router).turns_max());
}

void turn_reports::grant_reserve(node_id router) {
  constexpr int heavy_keys_max = 1024;
  auto& plane = self_.plane();
  proto::Processed frame;
  auto& reserve = *frame.add_reserves();
  reserve.set_region(self_.key().region.value);
  reserve.set_partition(self_.key().partition);
  table_.each_key([&, heavy = limit_of(router).heavy_key()](auto& one) {
    if (one.load.reaches(heavy) && reserve.heavy_keys_size() < heavy_keys_max)
      reserve.add_heavy_keys(hash_of(one.key));
  });
  if (router == plane.cfg().self)
    plane.flow().learn_reserve(reserve);
  else
    plane.send(router, frame_kind::processed, link::frame_class::reserved,
               order_of(frame_kind::processed), frame);
}

void turn_reports::survey(boot_time now) {
  constexpr std::chrono::seconds patience{5}, validity{1};
  crowded_routers_ = count_crowded();
  for (auto& [router, load] : table_.load_by_router())
    if (router && load.reaches(limit_of(router).crowded()))
      grant_reserve(router);
  key_trouble worst{key_trouble::kind::blocked, self_.key(), {}};
  table_.each_key([&](auto& one) {
    if (one.waits_since && now - *one.waits_since >= patience
        && one.queued > worst.messages)
      worst = {worst.what, worst.at, std::string{one.key}, one.queued,
               now - *one.waits_since};
  });
  if (worst.messages > 0)
    self_.plane().meter().set_trouble(std::move(worst), validity);
}

} // namespace troupe
