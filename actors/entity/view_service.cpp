#include <troupe/actors/entity/view_service.hpp>

#include <troupe/cluster/entity/format/control.hpp>

namespace troupe::entities {

void view_service::start() {
  if (!is_started_.exchange(true))
    client_.after(std::chrono::seconds{1}, [this] { tick(); });
}

void view_service::tick() {
  if (client_.has_stopped())
    return;
  auto local = read_local_();
  std::vector<std::string_view> due;
  std::unique_lock guard{mutex_};
  for (auto& [region, views] : local)
    watches_.try_emplace(region);
  for (auto& [region, watch] : watches_)
    if (watch.begin_round(client_.steady_now(), std::move(local[region])))
      due.push_back(region);
  guard.unlock();
  for (auto region : due)
    send(region, {}, std::bind_front(&view_service::reported, this, region));
  client_.after(std::chrono::seconds{1}, [this] { tick(); });
}

// As a nested call, it begins no trace.
void view_service::send(std::string_view region,
                        const proto::ViewCommand& command, completion done) {
  client_.submit({.kind = item_kind::control,
                  .region = region,
                  .type = change_views_type,
                  .payload = command.SerializeAsString(),
                  .procedure = start_view_command,
                  .done = std::move(done)},
                 1);
}

// The next round repeats a command that has failed.
void view_service::reported(std::string_view region, const outcome& result) {
  proto::ViewReport report;
  if (result.code != errc::none
      || !report.ParseFromString(std::string{result.bytes}))
    report.Clear();
  std::unique_lock guard{mutex_};
  auto commands = watches_.at(region).reported(client_.steady_now(), report);
  guard.unlock();
  for (auto& one : commands)
    send(region, one, [](const outcome&) {});
}

std::vector<missing_view> view_service::missing_in(std::string_view region) {
  std::lock_guard guard{mutex_};
  auto found = watches_.find(region);
  return found == watches_.end() ? std::vector<missing_view>{}
                                 : found->second.missing(client_.steady_now());
}

} // namespace troupe::entities
