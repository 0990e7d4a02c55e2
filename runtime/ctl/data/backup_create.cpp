#include <thread>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/storage_client.hpp>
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

class backup_run {
public:
  using step = proto::StorageRequest;

  explicit backup_run(session& with)
      : with_(with),
        cluster_(with,
                 "no backup was made; check troupectl health, then try again") {
  }

  ~backup_run() {
    for (auto node : cluster_.running_nodes())
      try {
        cluster_.ask(step::FINISH, node);
      } catch (const failure&) {
        continue; // the node's images expire by themselves
      }
  }

  void write(backup_files& files) {
    auto cut = take_cut();
    files.manifest.set_time_ms(cut.time_ms());
    files.manifest.set_map_version(cut.map_version());
    for (auto& mark : cut.marks())
      unread_[{region_id{mark.region()}, mark.partition()}] =
          node_id{mark.node()};
    if (unread_.empty())
      throw failure{exit_code::refused,
                    "the cluster has no durable region to back up"};
    for (; !unread_.empty(); unread_.erase(unread_.begin())) {
      auto [key, node] = *unread_.begin();
      if (key.partition == 0)
        describe(*cluster_.map().region(key.region),
                 *files.manifest.add_regions());
      files.add(read(key, node));
      progress_.show("copied " + std::to_string(files.partitions()) + " of "
                     + std::to_string(cut.marks_size()) + " partitions, "
                     + std::to_string(files.bytes() >> 20) + " MiB");
    }
    if (auto level = cluster_.map().level(); level >= map_level_queues)
      files.manifest.set_map_level(level);
    files.finish();
    record(cut.time_ms());
  }

private:
  // The hold gets longer only if many short ones have failed.
  proto::StorageReply take_cut() {
    auto began = client::clock::now();
    for (step request;;
         std::this_thread::sleep_for(std::chrono::milliseconds{300})) {
      auto waited = client::clock::now() - began;
      request.set_hold_ms(waited < std::chrono::seconds{15} ? 200 : 2000);
      try {
        return cluster_.ask(step::CUT, {}, request);
      } catch (const temporary_failure& error) {
        if (waited > with_.wait_timeout())
          throw;
        progress_.show("waiting for a consistent cut: "
                       + printable(error.what));
      }
    }
  }

  static void describe(const region_record& region,
                       proto::BackupManifest::SavedRegion& saved) {
    saved.set_name(region.settings.name);
    to_proto(region.settings, *saved.mutable_settings());
    if (region.settings.entities)
      to_proto(region.growth, *saved.mutable_growth());
    *saved.mutable_changes() = operator_changes(region);
  }

  std::string read(partition_key key, node_id node) {
    step request;
    auto& piece = *request.mutable_piece();
    piece.set_region(key.region.value);
    piece.set_partition(key.partition);
    for (std::string state;;) {
      keep_images();
      piece.set_offset(state.size());
      auto reply = cluster_.ask(step::READ, node, request);
      state += reply.piece().bytes();
      if (state.size() >= reply.piece().total())
        return state;
    }
  }

  void keep_images() {
    if (client::clock::now() - images_used_ < std::chrono::seconds{30})
      return;
    images_used_ = client::clock::now();
    std::set<node_id> asked;
    for (auto [key, node] : unread_)
      if (asked.insert(node).second)
        cluster_.ask(step::READ, node);
  }

  void record(std::uint64_t time_ms) try {
    proto::MapCommand command;
    command.mutable_backup_taken()->set_time_ms(time_ms);
    cluster_.command(command);
  } catch (const failure& error) {
    with_.progress("the cluster has not recorded the backup's time: "
                   + printable(error.what));
  }

  session& with_;
  storage_client cluster_;
  throttled_progress progress_{with_};
  std::map<partition_key, node_id> unread_;
  client::clock::time_point images_used_ = client::clock::now();
};

} // namespace

backup_files create_backup(session& with, const std::string& directory) {
  auto files = backup_files::create(directory);
  backup_run{with}.write(files);
  return files;
}

} // namespace troupe::ctl
