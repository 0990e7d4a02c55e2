#include <troupe/runtime/backup/compaction.hpp>

#include <filesystem>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/splits/splitter.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::backup {

using namespace std::chrono_literals;

namespace {

// Adds the copies of erased data that must stay.
void scrub_replies(const local_node& node, const entities::entity_type& type,
                   partition_id partition, proto::KeptCopies& kept) {
  proto::ScrubResult page;
  auto scrub_page = [&] {
    auto reply = std::make_shared<std::promise<failure>>();
    proto::ScrubReplies request;
    request.set_partition(partition);
    request.set_from(page.next());
    node.actors.entities()->start_external(
        type, {.kind = entities::item_kind::control,
               .type = entities::scrub_type,
               .payload = request.SerializeAsString(),
               .done = [reply](const entities::outcome& result) {
                 reply->set_value({result.code, std::string{result.bytes}, {}});
               }});
    return node.await(reply->get_future(), 1min, "a partition");
  };
  do {
    failure result;
    node.wait_until(10min, [&] { // a split may still hold copies
      result = scrub_page();
      return result.detail != entities::is_being_split.bytes;
    });
    if (result || !page.ParseFromString(result.detail))
      throw temporary_error{result.detail};
    kept.set_jobs(kept.jobs() + page.kept().jobs());
    kept.set_steps(kept.steps() + page.kept().steps());
    kept.set_replies(kept.replies() + page.kept().replies());
  } while (!page.next().empty());
}

// The log's own compaction also writes snapshots, but they keep the events.
bool has_saved(const local_node& node, partition_key key,
               std::uint64_t number) {
  if (node.log.summary_of(key).snapshot_index() < number)
    return false;
  auto state = node.log.image_of(key).state();
  std::string_view rest = state;
  replication::wire_field saved, next;
  return take_field(rest, saved) && take_field(rest, next)
         && next.id == proto::KeptState::kNumberFieldNumber
         && next.number >= number;
}

void await_replicas(const local_node& node,
                    const proto::StorageRequest& request) {
  constexpr auto timeout = 90s; // obsolete replicas are deleted once a minute
  auto view = node.view();
  auto await = [&](partition_key key, auto is_current) {
    if (!node.wait_until(timeout, [&] {
          return node.log.last(key).index == 0 || is_current();
        }))
      throw temporary_error{"the replica of " + view.name_of(key)
                            + " is not up to date"};
  };
  for (auto& mark : request.marks())
    await(partition_in(mark), [&] {
      return mark.has_entities()
                 ? node.log.summary_of(partition_in(mark)).committed()
                       >= mark.number()
                 : has_saved(node, partition_in(mark), mark.number());
    });
  for (auto key : node.log.partitions())
    await(key, [&] { return !view.map.is_deleted(key.region); });
}

// The program hosts no entities any more, so it cannot open the store.
void remove_unused_store(const disk::event_log& events) {
  auto store = disk::parent_directory(events.directory()) + "/entities";
  if (!std::filesystem::exists(store))
    return;
  auto files = events.pin_files();
  for (auto key : events.partitions())
    if (auto base = events.checkpoint_base(key, events.locate(key));
        !base || *base > 0)
      throw std::runtime_error{"the node stores entities that its program does "
                               "not host; delete their region first"};
  std::filesystem::remove_all(store);
}

} // namespace

proto::StorageReply snapshot_owned(const local_node& node) {
  auto* service = node.actors.entities();
  if (service)
    node.wait_until(entities::scrub_age + 1s, [] { return false; });
  auto view = node.view();
  proto::StorageReply reply;
  std::set<region_id> unsaved;
  std::map<std::string, proto::KeptCopies> kept;
  for (auto& one : view.owned) {
    auto key = one.first;
    auto* type =
        service ? service->find_type(view.map.region(key.region)->settings.name)
                : nullptr;
    if (unsaved.contains(key.region))
      continue;
    if (type)
      scrub_replies(node, *type, key.partition, kept[std::string{type->name}]);
    auto number = node.log.last(key).index;
    if (!type) {
      node.replication().request_snapshot(key);
      auto timeout =
          10s + 1s * static_cast<std::int64_t>(node.log.bytes(key) >> 22);
      if (!node.wait_until(timeout,
                           [&] { return has_saved(node, key, number); })) {
        unsaved.insert(key.region);
        continue;
      }
    }
    auto& mark = *reply.add_marks();
    mark.set_region(key.region.value);
    mark.set_partition(key.partition);
    mark.set_number(number);
    mark.set_has_entities(type != nullptr);
  }
  for (auto& [region, copies] : kept)
    (*reply.add_kept() = copies).set_region(region);
  return reply;
}

void purge_files(const local_node& node, const proto::StorageRequest& request) {
  await_replicas(node, request);
  auto& events = node.log.events();
  auto clean_until = [&](auto is_done) {
    if (!node.wait_until(1h, [&] {
          if (node.log.is_full() || node.log.is_damaged())
            throw std::runtime_error{"the disk is full or damaged"};
          node.log.request_compaction();
          return is_done();
        }))
      throw temporary_error{"the log's old files are still in use"};
  };
  auto* applier = node.log.applier();
  if (applier)
    applier->checkpoint_all();
  else
    remove_unused_store(events);
  clean_until([&] { return events.queued_snapshot_bytes() == 0; });
  events.purge();
  clean_until([&] { return !events.is_purging(); });
  if (applier) // last, because a running backup also pins old records
    applier->records().store().compact();
}

} // namespace troupe::backup
