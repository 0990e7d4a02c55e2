// Compares the states of durable partitions, and the objects of entities, with
// the replay of their events.
#include <algorithm>
#include <array>
#include <future>

#include <google/protobuf/util/message_differencer.h>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/recovery.hpp>
#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

namespace {

std::string snapshot_of(partition_runtime& actor) {
  if (!actor.own_hooks().save)
    throw std::logic_error{"verify_replay needs the actor's on_save"};
  return actor.own_hooks().save();
}

// The second actor is a standby, so its messages are never sent. No other actor
// runs meanwhile, and no time passes.
std::string replay(cluster::impl& all, process& owner, partition_runtime& live,
                   const partition_state& stored) {
  auto copy = all.regions_.at(live.region().name)
                  .make(owner.system(), {&live.region(), live.key(), {}, {}});
  auto& standby = partition_runtime::of(copy);
  auto task =
      std::make_shared<std::packaged_task<std::string()>>([&standby, stored] {
        replication::recovery{standby}.load(stored);
        return snapshot_of(standby);
      });
  standby.mailbox.post(
      {partition_control::kind::standby_task, [task] { (*task)(); }});
  standby.life.stand_down();
  virtual_scheduler::of(owner.system()).run_alone(&standby.actor());
  auto result = task->get_future();
  task->reset(); // `get` throws instead of waiting if the task never ran
  return result.get();
}

// Equal states can have snapshots in different orders, as with hash maps.
bool have_same_bytes(std::string_view one, std::string_view other) {
  std::array<std::ptrdiff_t, 256> balance{};
  for (unsigned char byte : one)
    ++balance[byte];
  for (unsigned char byte : other)
    --balance[byte];
  return balance == decltype(balance){};
}

[[noreturn]] void throw_mismatch(const partition_runtime& of,
                                 const std::string& text) {
  throw replay_mismatch{"a crash would change partition "
                        + std::to_string(of.key().partition) + " of "
                        + of.region().name + ": " + text
                        + "; change durable state only in apply or on_event, "
                          "and only from the event's data"};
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
    auto& host = all_->live(*node);
    auto found = std::make_shared<std::optional<caf::actor>>();
    host.post([found, key = partition_key{id, p}, at = epoch(p)](
                  coordinator_actor& self) { *found = self.find(key, at); });
    all_->run_until([&] { return found->value_or(nullptr) != nullptr; }, {},
                    "the partition did not run");
    auto& live = partition_runtime::of(**found);
    all_->run_until([&] { return live.is_committed(); }, {},
                    "the partition did not commit its events");
    auto current = snapshot_of(live);
    auto stored = host.store().load(live.key()).state.value();
    if (auto text = difference_of(current, replay(*all_, host, live, stored),
                                  type ? type : live.hooks()->state_type);
        !text.empty())
      throw_mismatch(live, text);
  }
}

// -- by default ---------------------------------------------------------------

// A `save` that fails is no fault of the replay, and has a report of its own.
void cluster::impl::check_object(
    const entities::entity_type& type, const std::string& key,
    const entities::object& live,
    const std::function<std::unique_ptr<entities::object>()>& replay) {
  std::optional<std::string> current;
  std::string text;
  try {
    current = live.save();
    auto replayed = replay()->save();
    if (type.state_type != "google.protobuf.BytesValue")
      text =
          difference_of(*current, replayed, find_message_type(type.state_type));
    else if (!have_same_bytes(*current, replayed))
      text = difference_of(*current, replayed, nullptr);
  } catch (const std::exception& error) {
    if (current)
      text = std::string{"its replay fails: "} + error.what();
  }
  if (!text.empty() && mismatch_.empty())
    mismatch_ = "a crash would change the entity '" + for_people(key, 200)
                + "' of " + std::string{type.name} + ": " + text
                + "; change an object only in apply, and only from the event's "
                  "data, and let save and load keep all of it";
}

// Entities have the check above.
void cluster::impl::handled(std::size_t node, partition_endpoint& actor) {
  auto& region = actor.region();
  auto hosted = regions_.find(region.name);
  if (!options_.checks_replay || region.state.is_disposable
      || hosted == regions_.end() || hosted->second.settings.entities)
    return;
  auto& one = unchecked_[{node, actor.key()}];
  one.actor = caf::weak_actor_ptr{actor.address()};
  ++one.messages;
}

// A failure of `on_save` or of a disk is none of the replay.
void cluster::impl::check_replays(bool all) {
  constexpr std::size_t bytes_per_message = 512;
  for (auto next = unchecked_.begin(); next != unchecked_.end();) {
    auto [node, key] = next->first;
    auto actor = next->second.actor.lock();
    auto* live = actor ? &partition_runtime::of(actor) : nullptr;
    auto& owner = machines_[node]->running;
    if (!live || live->is_gone() || !owner || !live->own_hooks().save) {
      next = unchecked_.erase(next);
      continue;
    }
    if (live->life.state() != life_state::running || live->buffers_output()
        || owner->paused()
        || (!all
            && next->second.messages * bytes_per_message
                   < replayed_bytes_[key])) {
      ++next;
      continue;
    }
    next = unchecked_.erase(next);
    auto stored = owner->store().load(key).state;
    std::string current;
    try {
      current = snapshot_of(*live);
    } catch (...) {
      continue;
    }
    if (!stored || !stored->present)
      continue;
    replayed_bytes_[key] = stored->bytes->size();
    std::string replayed;
    try {
      replayed = replay(*this, *owner, *live, *stored);
    } catch (const std::exception& error) {
      throw_mismatch(*live, std::string{"its replay fails: "} + error.what());
    }
    auto* type = live->hooks()->state_type;
    if (!type && have_same_bytes(current, replayed))
      continue;
    if (auto text = difference_of(current, replayed, type); !text.empty())
      throw_mismatch(*live, text);
  }
}

} // namespace troupe::testing
