#include <thread>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/held_work.hpp>
#include <troupe/runtime/ctl/data/restored_feed.hpp>
#include <troupe/runtime/ctl/data/storage_client.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/store/read_ahead.hpp>
#include <troupe/runtime/http/uri.hpp>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::ctl {

namespace {

constexpr auto use_new_cluster =
    "this run has changed nothing; use a new cluster, started with the setting "
    "await_restore";

class restore_run {
public:
  using step = proto::StorageRequest;

  restore_run(session& with, const saved_cut& files, restore_options options)
      : with_(with),
        files_(files),
        options_(options),
        cluster_(with, "check troupectl health, then run the restore again") {}

  restore_result run() {
    cluster_.ask(step::DESCRIBE);
    check_cluster();
    add_targets();
    check_feeds();
    check_empty();
    if (!options_.is_forced)
      check_state_types();
    add_absent_regions();
    suspend();
    if (cluster_.map().restore_began() > plan_.epoch())
      throw failure{exit_code::refused, "another restore has begun"};
    resize();
    plan_.set_epoch(cluster_.map().version().value);
    install_all();
    configure_regions();
    *plan_.mutable_deleted_regions() = files_.manifest.deleted_regions();
    send(proto::Restore::FINISH);
    count_as_backup();
    await_start();
    return {notices_, omissions_};
  }

private:
  void await_start() try {
    // Replicas are copied at several megabytes per second.
    with_.timeout =
        std::chrono::duration<double>{
            with_.wait_timeout() + std::chrono::seconds{files_.bytes() >> 21}}
            .count();
    wait_for_all(
        "the partitions and their replicas", [&](auto& region, auto& row) {
          replica_placement places{cluster_.map().nodes(), region};
          return row.parked || region.hosts.empty()
                 || (row.stage == stage::running
                     && !places.must_grow(*row.replicas,
                                          cluster_.map().replicas_min(region)));
        });
    notices_.emplace_back(
        options_.holds ? "any outlet messages that were on their way at the "
                         "backup are sent again"
                       : "any effects, outlet messages and timers that were "
                         "pending at the backup run again");
    for (auto& saved : files_.manifest.regions())
      if (options_.holds && saved.has_growth() && is_hosted(saved.name()))
        notices_.push_back(held_work_notice(with_, saved.name()));
    for (auto& saved : files_.manifest.regions())
      if (!is_hosted(saved.name()))
        notices_.push_back("no node hosts region " + saved.name()
                           + ", whose data has one replica until a program "
                             "does; to delete it: "
                             "troupectl delete-region "
                           + saved.name());
      else if (saved.has_growth())
        note_views(saved.name());
    for (auto& one : feeds_)
      notices_.push_back(one.notice(with_));
  } catch (failure& error) {
    error.hint = "the data is restored, and all feeds are paused; check "
                 "troupectl health and troupectl feeds";
    throw;
  }

  std::string mirror_notice(const std::string& region,
                            const std::string& name) const {
    auto start = "the destination of mirror " + name
                 + " may have newer data than the backup: ";
    auto rebuild = "run: troupectl views " + region + " --rebuild " + name;
    if (!options_.holds && files_.manifest.map_level() < map_level_newest)
      return start + rebuild;
    return options_.holds ? start + "unless this is a rehearsal, " + rebuild
                                + " --take-over"
                          : start + "the mirror takes it over, and reloads it";
  }

  void note_views(const std::string& region) try {
    auto report =
        with_.get("/v1/regions/" + http::percent_encode(region) + "/views");
    for (auto& one : rows_of(report, "views"))
      if (auto name = text_of(one, "name"); text_of(one, "kind") == "mirror")
        notices_.push_back(mirror_notice(region, name));
      else if (text_of(one, "kind") == "migration"
               && text_of(one, "state") != "complete")
        notices_.push_back(
            "the migration " + name + " continues with the timers of " + region
            + "; to end it: troupectl views " + region + " --drop " + name);
  } catch (const failure&) { // this node does not know the entity type
    notices_.push_back("if region " + region
                       + " has mirrors, check them with: troupectl views "
                       + region);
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

  bool is_hosted(const std::string& name) const {
    auto* found = cluster_.map().region(name);
    return found && !found->hosts.empty();
  }

  // A program that hosts none of the regions is probably the wrong one.
  bool is_absent(const std::string& name) const {
    return !cluster_.map().region(name)
           && std::ranges::any_of(files_.manifest.regions(), [&](auto& one) {
                return is_hosted(one.name());
              });
  }

  /// Those of absent regions have the id 0.
  void add_targets() {
    plan_.clear_targets();
    for (int i = 0; i < files_.manifest.regions_size(); ++i)
      plan_.add_targets()->set_region(
          is_absent(files_.manifest.regions(i).name()) ? 0
                                                       : region_at(i).id.value);
  }

  // They begin as their program would have announced them.
  void add_absent_regions() {
    proto::MapCommand command;
    for (auto& saved : files_.manifest.regions())
      if (is_absent(saved.name())) {
        auto& settings = *command.mutable_restore()->add_absent() =
            saved.settings();
        if (saved.has_growth())
          settings.set_partitions(saved.growth().base());
      }
    if (!command.has_restore())
      return;
    cluster_.command(command);
    add_targets();
  }

  // At this moment, the backup has all data of the cluster.
  void count_as_backup() try {
    proto::MapCommand command;
    command.mutable_backup_taken();
    cluster_.command(command);
  } catch (const failure& error) {
    notices_.push_back("the cluster has not recorded that it has a backup: "
                       + error.what);
  }

  void check_cluster() {
    if (cluster_.map().version().value <= files_.manifest.map_version())
      throw failure{exit_code::refused,
                    "this cluster's epochs are not above those in the backup",
                    "start a new cluster, on machines with correct clocks"};
    if (auto level = files_.manifest.map_level();
        cluster_.map().level() < level)
      throw failure{exit_code::refused,
                    "the backup needs map level " + std::to_string(level),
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
      if (plan_.targets(i).region() == 0)
        continue;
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
      state_types_[node] =
          cluster_.ask(step::CHECK_EMPTY, node, request).state_types();
  } catch (failure& error) {
    error.hint = cluster_.map().was_restored()
                     ? "an earlier restore into this cluster has finished, "
                       "even if its command was interrupted; check troupectl "
                       "health and troupectl feeds, or else use a new cluster"
                     : use_new_cluster;
    throw;
  }

  void check_state_types() {
    for (auto& saved : files_.manifest.regions())
      if (saved.has_growth() && saved.state_type().empty())
        notices_.push_back("the backup does not record the state type of "
                           + saved.name() + ", so it was not checked");
    for (auto& saved : files_.manifest.regions())
      for (auto& [node, types] : state_types_)
        if (auto& type = types[saved.name()]; !type.empty()
                                              && !saved.state_type().empty()
                                              && type != saved.state_type())
          throw failure{exit_code::refused,
                        "region " + saved.name() + " has the state type "
                            + saved.state_type() + " in the backup, but " + type
                            + " on " + cluster_.map().name_of(node),
                        "start the program that the backup was taken from; if "
                        "the type was only renamed, add --force"};
  }

  // Data may arrive until the partitions have stopped.
  void suspend() {
    bool was_running = false;
    for (int i = 0; i < plan_.targets_size(); ++i)
      was_running = was_running || !region_at(i).partitions[0].awaits_restore();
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
      return !region.hosts.empty()
             && !shard_map::can_take(region, p, *cluster_.map().node(id));
    });
    if (hosts.empty())
      throw failure{exit_code::refused,
                    "no node can run partition " + std::to_string(p)
                        + " of region " + region.settings.name,
                    "start such a node, then run the restore again"};
    return hosts[p % hosts.size()];
  }

  void install_all() {
    std::set<node_id> nodes;
    for (int i = 0; i < plan_.targets_size(); ++i)
      for (partition_id p = 0; p < region_at(i).partitions.size(); ++p)
        plan_.mutable_targets(i)->add_nodes(
            nodes.insert(node_for(region_at(i), p)).first->value);
    cluster_.for_each_node(
        nodes, std::bind_front(&restore_run::install_on, this), [this] {
          with_.progress(
              sent_bytes_ >= files_.bytes()
                  ? "the nodes are loading the data"
                  : "copied " + std::to_string(sent_bytes_ >> 20) + " of "
                        + std::to_string(files_.bytes() >> 20) + " MiB");
        });
  }

  std::optional<std::string> read_if_small(int region, int partition) const {
    if (files_.manifest.regions(region).files(partition).bytes() > 2u << 20)
      return std::nullopt;
    std::string state;
    files_.read(region, partition, [&](auto piece) { state += piece; });
    return state;
  }

  void install_on(storage_client& lane, node_id node) {
    std::vector<std::pair<int, int>> own; // regions and partitions
    for (int i = 0; i < plan_.targets_size(); ++i)
      for (int p = 0; p < plan_.targets(i).nodes_size(); ++p)
        if (plan_.targets(i).nodes(p) == node.value)
          own.emplace_back(i, p);
    read_ahead<std::optional<std::string>> states{
        own.size(), files_.readers, [&](std::size_t index) {
          return read_if_small(own[index].first, own[index].second);
        }};
    for (std::size_t index = 0; auto [region, p] : own)
      install(lane, node, region, p, states.take(index++));
    while (!lane.ask(step::AWAIT_STORE, node).is_done())
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }

  // The last piece leaves only after the file's checksum has been confirmed.
  void install(storage_client& lane, node_id node, int region, int partition,
               const std::optional<std::string>& whole) {
    step request;
    auto& piece = *request.mutable_piece();
    piece.set_region(plan_.targets(region).region());
    piece.set_partition(partition);
    piece.set_epoch(plan_.epoch());
    auto& unsent = *piece.mutable_bytes();
    auto send = [&](bool is_last) {
      piece.set_total(piece.offset() + unsent.size() + !is_last);
      lane.ask(step::INSTALL, node, request);
      piece.set_offset(piece.offset() + unsent.size());
      unsent.clear();
    };
    auto& saved = files_.manifest.regions(region);
    auto reader = feed::reader_region::from(saved.name());
    std::optional<work_hold> hold;
    if (options_.holds && saved.has_growth())
      hold.emplace();
    auto add = [&](std::string_view bytes) {
      sent_bytes_ += bytes.size();
      if (hold)
        hold->read(bytes);
      while (!reader && unsent.size() + bytes.size() > request_bytes_max) {
        auto room = request_bytes_max - unsent.size();
        unsent += bytes.substr(0, room);
        bytes.remove_prefix(room);
        send(false);
      }
      unsent += bytes;
    };
    whole ? add(*whole) : files_.read(region, partition, add);
    if (hold)
      unsent += hold->entry();
    if (saved.has_growth())
      storage::put_entry(unsent,
                         std::string{entities::list_header}
                             + entities::joined_fields(
                                 entities::table::meta, entities::restored_key,
                                 options_.holds ? std::string_view{}
                                                : entities::restored_for_good));
    if (std::lock_guard guard{feeds_mutex_}; reader) {
      restored_feed paused{*reader, unsent};
      if (is_hosted(saved.name()))
        feeds_.push_back(std::move(paused));
    }
    send(true);
  }

  void configure_regions() {
    for (auto& saved : files_.manifest.regions())
      try {
        proto::MapCommand command;
        (*command.mutable_configure_region() = saved.changes())
            .set_region(saved.name());
        if (saved.changes().ByteSizeLong() > 0)
          cluster_.command(command);
      } catch (const failure& error) {
        omissions_.push_back("the options of region " + saved.name()
                             + " were not restored: " + error.what);
      }
  }

  session& with_;
  const saved_cut& files_;
  const restore_options options_;
  storage_client cluster_;
  proto::Restore plan_; // its targets are in the manifest's order
  std::map<node_id, google::protobuf::Map<std::string, std::string>>
      state_types_;
  std::atomic<std::uint64_t> sent_bytes_{0};
  std::mutex feeds_mutex_;
  std::vector<restored_feed> feeds_;
  std::vector<std::string> notices_;
  std::vector<std::string> omissions_;
};

} // namespace

restore_result restore_backup(session& with, const saved_cut& files,
                              restore_options options) {
  return restore_run{with, files, options}.run();
}

} // namespace troupe::ctl
