// Compares the state of durable partitions with the replay of their logs.
#include <future>

#include <google/protobuf/util/message_differencer.h>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/recovery.hpp>
#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

namespace {

std::string snapshot_of(partition_runtime& actor) {
  if (!actor.own_hooks().save)
    throw std::logic_error{"verify_replay needs the actor's on_save"};
  return actor.own_hooks().save();
}

// Returns the live snapshot and the replayed one. The second actor is a
// standby, so its messages are never sent.
std::pair<std::string, std::string>
snapshots_of(cluster::impl& all, process& owner, partition_key key, epoch at) {
  auto found = std::make_shared<std::optional<caf::actor>>();
  owner.post([=](coordinator_actor& self) { *found = self.find(key, at); });
  all.run_until([&] { return found->value_or(nullptr) != nullptr; }, {},
                "the partition did not run");
  auto& live = partition_runtime::of(**found);
  all.run_until([&] { return live.is_committed(); }, {},
                "the partition did not commit its events");
  auto current = snapshot_of(live);
  auto stored = owner.store().load(key).state.value();

  auto copy = all.regions_.at(live.region().name)
                  .make(owner.system(), {&live.region(), key, {}, {}});
  auto& standby = partition_runtime::of(copy);
  auto replay =
      std::make_shared<std::packaged_task<std::string()>>([&standby, stored] {
        replication::recovery{standby}.load(stored);
        return snapshot_of(standby);
      });
  standby.mailbox.post(
      {partition_control::kind::standby_task, [replay] { (*replay)(); }});
  standby.life.stand_down();
  all.run_until([&] { return standby.is_gone(); }, {},
                "the replay did not end");
  auto result = replay->get_future();
  replay->reset(); // `get` throws instead of waiting if the task never ran
  return {current, result.get()};
}

std::string difference_of(const std::string& live, const std::string& replayed,
                          const google::protobuf::Message* type) {
  using differencer = google::protobuf::util::MessageDifferencer;
  if (live == replayed)
    return {};
  if (!type)
    return "the snapshots differ from byte "
           + std::to_string(std::ranges::mismatch(live, replayed).in1
                            - live.begin());
  std::unique_ptr<google::protobuf::Message> before{type->New()},
      after{type->New()};
  unpack_state(live, *before);
  unpack_state(replayed, *after);
  std::string report;
  differencer compare;
  compare.set_repeated_field_comparison(differencer::AS_SET);
  compare.set_report_moves(false);
  compare.ReportDifferencesToString(&report);
  return compare.Compare(*before, *after) ? "" : for_people(trimmed(report));
}

} // namespace

void region::compare_replays(const google::protobuf::Message* type) const {
  if (!all_->regions_.at(name_).settings.durable())
    throw std::logic_error{"verify_replay needs a durable region"};
  all_->settle();
  auto id = all_->newest_map()->region(name_)->id;
  for (partition_id p = 0; p < partitions(); ++p) {
    auto node = owner(p);
    if (!node)
      continue;
    auto [live, replayed] =
        snapshots_of(*all_, all_->live(*node), {id, p}, epoch(p));
    if (auto text = difference_of(live, replayed, type); !text.empty())
      throw replay_mismatch{"a crash would change partition "
                            + std::to_string(p) + " of " + name_ + ": " + text
                            + "; change durable state only in on_event, and "
                              "only from the event's data"};
  }
}

} // namespace troupe::testing
