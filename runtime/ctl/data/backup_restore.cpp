#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/restored_feed.hpp>
#include <troupe/runtime/ctl/data/storage_client.hpp>
#include <troupe/runtime/ctl/data/throttled_progress.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

namespace {

constexpr auto use_new_cluster =
    "this run has changed nothing; use a new cluster, started with the setting "
    "await_restore";

class restore_run {
public:
  using step = proto::StorageRequest;

  restore_run(session& with, const backup_files& files)
      : with_(with),
        files_(files),
        cluster_(with, "check troupectl health, then run the restore again") {}

  std::vector<std::string> run() {
    cluster_.ask(step::DESCRIBE);
    check_cluster();
    check_feeds();
    check_empty();
    suspend();
    if (cluster_.map().restore_began() > plan_.epoch())
      throw failure{exit_code::refused, "another restore has begun"};
    resize();
    plan_.set_epoch(cluster_.map().version().value);
    for (int region = 0; region < plan_.targets_size(); ++region)
      install_region(region);
    restore_options();
    send(proto::Restore::FINISH);
    await_start();
    return notices_;
  }

private:
  void await_start() try {
    wait_for_all(
        "the partitions and their replicas", [&](auto& region, auto& row) {
          replica_placement places{cluster_.map().nodes(), region};
          return row.parked
                 || (row.stage == stage::running
                     && !places.must_grow(*row.replicas,
                                          cluster_.map().replicas_min(region)));
        });
    notices_.emplace_back("any effects, outlet messages and timers that were "
                          "pending at the backup run again");
    for (auto& one : feeds_)
      notices_.push_back(one.notice(with_));
  } catch (failure& error) {
    error.hint = "the data is restored, and all feeds are paused; check "
                 "troupectl health and troupectl feeds";
    throw;
  }

  const region_record& region_at(int index) const {
    auto& saved = files_.manifest.regions(index);
    auto* found = cluster_.map().region(saved.name());
    if (!found || !found->settings.durable()
        || found->settings.entities != saved.has_growth()
        || (!saved.has_growth()
            && std::ssize(found->partitions) != saved.files_size()))
      throw failure{
          exit_code::refused,
          "the cluster has no durable region " + saved.name() + " with "
              + (saved.has_growth()
                     ? "entities"
                     : std::to_string(saved.files_size()) + " partitions"),
          "start the program that the backup was taken from"};
    return *found;
  }

  void check_cluster() {
    for (int i = 0; i < files_.manifest.regions_size(); ++i)
      plan_.add_targets()->set_region(region_at(i).id.value);
    if (cluster_.map().version().value <= files_.manifest.map_version())
      throw failure{exit_code::refused,
                    "this cluster's epochs are not above those in the backup",
                    "start a new cluster, on machines with correct clocks"};
    if (cluster_.map().level() < files_.manifest.map_level())
      throw failure{exit_code::refused,
                    "the backup needs map level "
                        + std::to_string(files_.manifest.map_level()),
                    "upgrade all nodes, then: troupectl upgrade finish"};
    for (auto& [id, node] : cluster_.map().nodes())
      if (node.is_member() && node.liveness != liveness::up)
        throw failure{exit_code::refused,
                      node.name + " is not up, and may hold data",
                      "start or forget that node"};
  }

  void check_feeds() {
    auto feeds = with_.get("/v1/feeds");
    for (auto& one : rows_of(feeds, "feeds")) {
      feed::reader_region reader{text_of(one, "region"),
                                 text_of(one, "stream")};
      auto subject = "the feed from " + reader.stream + " to " + reader.region;
      if (number_of(one, "position") > 0)
        throw failure{exit_code::refused,
                      subject
                          + " has already processed messages in this cluster",
                      use_new_cluster};
      if (std::ranges::none_of(files_.manifest.regions(), [&](auto& saved) {
            return saved.name() == reader.name();
          }))
        throw failure{exit_code::refused,
                      "the backup has no position for " + subject,
                      "restore into the program that the backup was taken "
                      "from, and add the feed afterwards"};
    }
  }

  void check_empty() try {
    step request;
    for (int i = 0; i < plan_.targets_size(); ++i) {
      auto& region = region_at(i);
      if (feed::reader_region::from(region.settings.name))
        continue;
      for (partition_id p = 0; p < region.partitions.size(); ++p) {
        auto& mark = *request.add_marks();
        mark.set_region(region.id.value);
        mark.set_partition(p);
      }
    }
    for (auto node : cluster_.running_nodes())
      cluster_.ask(step::CHECK_EMPTY, node, request);
  } catch (failure& error) {
    error.hint = use_new_cluster;
    throw;
  }

  // Data may arrive until the partitions have stopped.
  void suspend() {
    bool was_running = !region_at(0).partitions[0].awaits_restore();
    plan_.set_epoch(send(proto::Restore::BEGIN));
    try {
      wait_for_all("the partitions to stop",
                   [](auto&, auto& row) { return row.quarantined; });
      check_empty();
    } catch (const failure&) {
      if (was_running)
        send(proto::Restore::CANCEL);
      throw;
    }
  }

  // Regions of entities get the partitions that they had at the backup.
  void resize() {
    for (int i = 0; i < plan_.targets_size(); ++i)
      if (auto& saved = files_.manifest.regions(i); saved.has_growth())
        *plan_.mutable_targets(i)->mutable_growth() = saved.growth();
    auto version = send(proto::Restore::RESIZE);
    cluster_.wait_for("the new partitions", [&] {
      return cluster_.map().version().value >= version;
    });
  }

  std::uint64_t send(proto::Restore::Phase phase) {
    plan_.set_phase(phase);
    proto::MapCommand command;
    *command.mutable_restore() = plan_;
    return cluster_.command(command);
  }

  void wait_for_all(const std::string& subject,
                    const std::function<bool(const region_record&,
                                             const assignment&)>& holds) {
    cluster_.wait_for(subject, [&] {
      for (int i = 0; i < plan_.targets_size(); ++i)
        for (auto& row : region_at(i).partitions)
          if (!holds(region_at(i), row))
            return false;
      return true;
    });
  }

  node_id node_for(const region_record& region, partition_id p) const {
    auto hosts = cluster_.running_nodes();
    std::erase_if(hosts, [&](node_id id) {
      return !shard_map::can_take(region, p, *cluster_.map().node(id));
    });
    if (hosts.empty())
      throw failure{exit_code::refused,
                    "no node can run partition " + std::to_string(p)
                        + " of region " + region.settings.name,
                    "start such a node, then run the restore again"};
    return hosts[p % hosts.size()];
  }

  void install_region(int index) {
    auto& region = region_at(index);
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto state = files_.read(index, static_cast<int>(p));
      if (auto reader = feed::reader_region::from(region.settings.name))
        feeds_.emplace_back(*reader, state);
      auto node = node_for(region, p);
      install({region.id, p}, node, state);
      plan_.mutable_targets(index)->add_nodes(node.value);
      progress_.show("copied " + std::to_string(++installed_) + " of "
                     + std::to_string(files_.partitions()) + " partitions");
    }
  }

  void install(partition_key key, node_id node, const std::string& state) {
    constexpr std::size_t piece_bytes = 4u << 20;
    step request;
    auto& piece = *request.mutable_piece();
    piece.set_region(key.region.value);
    piece.set_partition(key.partition);
    piece.set_epoch(plan_.epoch());
    piece.set_total(state.size());
    for (std::size_t offset = 0; offset < state.size(); offset += piece_bytes) {
      piece.set_offset(offset);
      piece.set_bytes(state.substr(offset, piece_bytes));
      cluster_.ask(step::INSTALL, node, request);
    }
  }

  void restore_options() {
    for (auto& saved : files_.manifest.regions())
      try {
        proto::MapCommand command;
        (*command.mutable_configure_region() = saved.changes())
            .set_region(saved.name());
        if (saved.changes().ByteSizeLong() > 0)
          cluster_.command(command);
      } catch (const failure& error) {
        notices_.push_back("the options of region " + saved.name()
                           + " were not restored: " + error.what);
      }
  }

  session& with_;
  const backup_files& files_;
  storage_client cluster_;
  throttled_progress progress_{with_};
  proto::Restore plan_; // its targets are in the manifest's order
  std::uint64_t installed_ = 0;
  std::vector<restored_feed> feeds_;
  std::vector<std::string> notices_;
};

} // namespace

std::vector<std::string> restore_backup(session& with,
                                        const backup_files& files) {
  return restore_run{with, files}.run();
}

} // namespace troupe::ctl
