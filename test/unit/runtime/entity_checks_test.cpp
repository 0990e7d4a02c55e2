#include <test/catch.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/node/checks/entity_checks.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("entity checks: each cause is reported once", "[unit][runtime]") {
  entities::entity_backlog backlog;
  auto conditions = [&] {
    health::problems found;
    health::check_backlog("n1", backlog, found);
    std::vector<std::string> ids;
    for (auto& one : found)
      ids.push_back(one.id);
    return list_of(ids);
  };
  auto& sum = backlog.regions["r"];
  sum.oldest_message = sum.oldest_timer = sum.oldest_effect = 30s;
  CHECK(conditions().empty());
  sum.oldest_message = sum.oldest_timer = sum.oldest_effect = 31s;
  CHECK(conditions() == "messages_overdue, timers_overdue, effects_overdue");
  sum.parked_entities = 1;
  backlog.effects = {"x.Work"};
  CHECK(conditions()
        == "messages_parked, messages_overdue, timers_overdue, "
           "effect_unfinished");

  backlog.effects.clear();
  sum = {};
  sum.backlog_bytes = sum.backlog_bytes_max = 100;
  sum.congested_partitions = sum.keys_over_quota = sum.paused_partitions = 1;
  CHECK(conditions()
        == "backlog_full, partitions_congested, reply_quota_reached, "
           "work_paused");
}
