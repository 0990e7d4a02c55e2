#include <troupe/runtime/backup/local_node.hpp>

#include <thread>

#include <troupe/runtime/backup/command_timeout.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

using namespace std::chrono_literals;

std::string node_view::name_of(partition_key key) const {
  auto* region = map.region(key.region);
  return "partition " + std::to_string(key.partition) + " of "
         + (region ? "region " + region->settings.name : "a deleted region");
}

node_view local_node::view() const {
  auto copied = std::make_shared<std::promise<node_view>>();
  actors.post([copied](coordinator_actor& self) {
    copied->set_value(
        {self.core().map(), self.core().lease_end() > boot_now()});
  });
  auto now = await(copied->get_future(), 5s, "the coordinator");
  for (auto& [number, region] : now.map.regions())
    for (partition_id p = 0;
         region.settings.durable() && p < region.partitions.size(); ++p)
      if (auto& row = region.partitions[p];
          row.stage == stage::running && row.owner == id()
          && row.owner_incarnation == actors.plane().cfg().started)
        now.owned[{number, p}] = row.epoch;
  return now;
}

proto::CommandReply
local_node::command(const proto::MapCommand& command) const {
  auto reply = std::make_shared<std::promise<proto::CommandReply>>();
  proto::CommandRequest request;
  *request.mutable_map() = command;
  actors.post([request, reply](coordinator_actor& self) {
    self.command(request, [reply](auto& answer) { reply->set_value(answer); });
  });
  return await(reply->get_future(), command_timeout, "the leader");
}

proto::StorageReply local_node::state_types(const shard_map& map) const {
  proto::StorageReply reply;
  if (auto* service = actors.entities())
    for (auto& [id, region] : map.regions())
      if (auto* type = service->find_type(region.settings.name))
        (*reply.mutable_state_types())[region.settings.name] = type->state_type;
  return reply;
}

void local_node::sync() const {
  auto synced = std::make_shared<std::promise<void>>();
  replication().after_sync([synced] { synced->set_value(); });
  await(synced->get_future(), 90s, "the disk");
}

bool local_node::wait_until(boot_time timeout,
                            const std::function<bool()>& holds) const {
  for (auto end = boot_now() + timeout; !holds();
       std::this_thread::sleep_for(20ms)) {
    if (is_stopping)
      throw temporary_error{"the node is stopping"};
    if (boot_now() > end)
      return false;
  }
  return true;
}

} // namespace troupe::backup
