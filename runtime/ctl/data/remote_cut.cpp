#include <troupe/runtime/ctl/data/remote_cut.hpp>

#include <thread>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/runtime/ctl/data/throttled_progress.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

namespace {

// The program supplies all other options again.
proto::ConfigureRegion operator_changes(const region_record& region) {
  proto::ConfigureRegion changes;
  for (partition_id p = 0; p < region.partitions.size(); ++p)
    if (auto weight = region.partitions[p].weight; weight != 1)
      (*changes.mutable_weights())[p] = weight;
  if (!region.announced)
    return changes;
  proto::RegionSettings now;
  to_proto(region.settings, now);
  changes.set_strategy(now.strategy());
  *changes.mutable_strategy_options() = now.strategy_options();
  *changes.mutable_roles()->mutable_roles() = now.roles();
  *changes.mutable_wants()->mutable_wants() = now.wants();
  changes.set_overrun(now.overrun());
  changes.set_copies_min(region.settings.copies_min);
  if (region.settings.entities)
    changes.set_grows_to(now.grows_to());
  if (now.has_spill_ms())
    changes.set_spill_ms(now.spill_ms());
  return changes;
}

void describe_region(const region_record& region,
                     proto::BackupManifest::SavedRegion& saved) {
  saved.set_name(region.settings.name);
  to_proto(region.settings, *saved.mutable_settings());
  if (region.settings.entities)
    to_proto(region.growth, *saved.mutable_growth());
  *saved.mutable_changes() = operator_changes(region);
}

} // namespace

remote_cut::remote_cut(session& with, bool follows)
    : with_(with),
      cluster_(with,
               "no backup was made; check troupectl health, then try again"),
      follows_(follows) {
  auto cut = take_cut();
  manifest_.set_time_ms(cut.time_ms());
  manifest_.set_map_version(cut.map_version());
  manifest_.set_map_level(cluster_.map().level());
  for (auto& name : cluster_.map().deleted_names())
    if (!cluster_.map().region(name))
      manifest_.add_deleted_regions(name);
  std::map<std::uint32_t, int> indexes;
  for (auto& [id, region] : cluster_.map().regions())
    if (region.settings.durable()) {
      indexes[id.value] = manifest_.regions_size();
      auto& saved = *manifest_.add_regions();
      describe_region(region, saved);
      saved.set_state_type((*cut.mutable_state_types())[saved.name()]);
    }
  for (auto& mark : cut.marks())
    partitions_.push_back({indexes.at(mark.region()), mark});
  if (partitions_.empty())
    throw failure{exit_code::refused,
                  "the cluster has no durable region to back up"};
}

remote_cut::~remote_cut() {
  step request;
  request.set_follows(follows_ && is_saved_);
  for (auto node : cluster_.running_nodes())
    try {
      cluster_.ask(step::FINISH, node, request);
    } catch (const failure&) {
      continue; // the node's images expire by themselves
    }
}

// The hold gets longer only if many short ones have failed.
proto::StorageReply remote_cut::take_cut() {
  throttled_progress progress{with_};
  auto began = client::clock::now();
  for (step request;;
       std::this_thread::sleep_for(std::chrono::milliseconds{300})) {
    auto waited = client::clock::now() - began;
    request.set_hold_ms(waited < std::chrono::seconds{15} ? 200 : 2000);
    request.set_follows(follows_);
    request.set_accepts_empty(true);
    try {
      return cluster_.ask(step::CUT, {}, request);
    } catch (const temporary_failure& error) {
      if (waited > with_.wait_timeout())
        throw;
      progress.show("waiting for a consistent cut: " + printable(error.what));
    }
  }
}

void remote_cut::copy_all(
    const std::function<void(const partition&, const reader&)>& copy) {
  std::set<node_id> owners;
  for (auto& one : partitions_)
    owners.insert(node_id{one.mark.node()});
  std::atomic<std::size_t> copied{0};
  cluster_.for_each_node(
      owners,
      [&](storage_client& lane, node_id owner) {
        for (auto& one : partitions_)
          if (one.mark.node() == owner.value) {
            copy(one,
                 [&](auto after, auto& use) { read(lane, one, after, use); });
            ++copied;
          }
      },
      [&] {
        with_.progress("copied " + std::to_string(copied) + " of "
                       + std::to_string(partitions_.size()) + " partitions, "
                       + std::to_string(copied_bytes_ >> 20) + " MiB");
      });
}

void remote_cut::read(storage_client& from, const partition& part,
                      replication::entry_id after,
                      const std::function<void(piece)>& use) {
  if (part.mark.node() == 0) // it has never had an owner
    return use({{}, true, true});
  step request;
  auto& wanted = *request.mutable_piece();
  wanted.set_region(part.mark.region());
  wanted.set_partition(part.mark.partition());
  wanted.mutable_after()->set_epoch(after.epoch.value);
  wanted.mutable_after()->set_number(after.index);
  for (bool is_last = false; !is_last;) {
    auto reply = from.ask(step::READ, node_id{part.mark.node()}, request);
    auto next_read =
        client::clock::now() + std::chrono::microseconds{reply.pause_us()};
    auto& bytes = reply.piece().bytes();
    is_last = wanted.offset() + bytes.size() >= reply.piece().total();
    use({bytes, wanted.offset() == 0 && !reply.piece().has_after(), is_last});
    wanted.set_offset(wanted.offset() + bytes.size());
    copied_bytes_ += bytes.size();
    std::this_thread::sleep_until(next_read);
  }
}

void remote_cut::record(std::chrono::milliseconds interval) try {
  proto::MapCommand command;
  command.mutable_backup_taken()->set_time_ms(manifest_.time_ms());
  command.mutable_backup_taken()->set_interval_ms(interval.count());
  cluster_.command(command);
} catch (const failure& error) {
  with_.progress("the cluster has not recorded the backup's time: "
                 + printable(error.what));
}

} // namespace troupe::ctl
