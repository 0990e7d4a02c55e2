#include <troupe/cluster/upgrade/old_nodes.hpp>

#include <algorithm>

#include <troupe/proto/map.pb.h>

namespace troupe::upgrade {

// An entry that raises the map further is the conversion itself.
bool is_outside_level(std::uint32_t level, std::string_view snapshot,
                      std::span<const raft::entry> log) {
  auto raises = [level](const raft::entry& one) {
    auto* bytes = std::get_if<raft::payload>(&one.body);
    proto::MapEntry entry;
    return bytes && entry.ParseFromString(**bytes)
           && std::ranges::any_of(entry.commands(), [level](auto& command) {
                return command.raise_level().level() == level;
              });
  };
  proto::MapSnapshot map;
  return map.ParseFromArray(snapshot.data(), static_cast<int>(snapshot.size()))
         && map.level() != level
         && (map.level() > level || std::ranges::none_of(log, raises));
}

} // namespace troupe::upgrade
