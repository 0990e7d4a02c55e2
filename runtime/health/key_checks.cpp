#include <troupe/runtime/health/key_checks.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/conditions.hpp>

namespace troupe::health {

std::string key_phrase(std::string_view key) {
  return key.empty() ? "" : " of key '" + for_people(key, 100) + "'";
}

void add_key_trouble(const key_trouble& trouble, const std::string& region,
                     const std::string& node, problems& found) {
  using enum key_trouble::kind;
  auto key = key_phrase(trouble.key);
  auto partition = trouble.at.partition;
  auto count = trouble.messages;
  auto mostly = key.empty() ? "" : ", most of them" + key + ',';
  switch (trouble.what) {
  case hangs: // the coordinator reports it at once
    return;
  case blocked:
    add<key_blocked>(found, key, partition, region, node,
                     seconds_of(trouble.waited), count);
    break;
  case holds_move:
    add<move_postponed>(found, key, partition, region, node);
    break;
  case overloaded:
    add<partition_overloaded>(found, node, count, mostly, partition, region);
    break;
  case deadlocked:
    add<keys_deadlocked>(found, count, mostly, partition, region, node);
    break;
  case throws:
    add<handlers_throw>(found, count, region, node, key, partition);
    break;
  case times_out:
    add<asks_time_out>(found, count, node, region, key, partition);
    break;
  case lacks_room:
    add<once_memory_full>(found, node, count, mostly, partition, region);
  }
  quoting(found.back(), key, region);
}

} // namespace troupe::health
