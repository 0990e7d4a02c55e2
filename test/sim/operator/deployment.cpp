#include "deployment.hpp"

#include <format>

#include <test/entity_objects.hpp>
#include <test/expose.hpp>
#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/cluster/backup/cut_plan.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/pause_list.hpp>
#include <troupe/cluster/entity/format/pending_report.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/store/state_format.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::test {
TROUPE_FIELD(cluster_machines, testing::cluster, impl_)
TROUPE_FIELD(cluster_adds_entity, testing::cluster, add_entity)
} // namespace troupe::test
#undef TROUPE_FIELD // the health checks have a macro of that name

namespace firm {

using namespace troupe;

// Fewer heartbeats make virtual time cheaper.
static testing::cluster_options slow_cluster(std::uint64_t seed) {
  testing::cluster_options options{.seed = seed};
  options.settings.tick = 50ms;
  options.settings.heartbeat = 250ms;
  options.settings.election_min = 800ms;
  options.settings.election_max = 1600ms;
  options.settings.lease = 2500ms;
  options.settings.margin = 250ms;
  options.settings.keeper_patience = 750ms;
  return options;
}

testing::cluster::impl& deployment::machines() {
  return *field<test::cluster_machines>(cluster);
}

// No node runs while the releases are declared, so each takes the one that is
// installed when it starts.
deployment::deployment(std::uint64_t seed, std::uint32_t map_level,
                       std::uint64_t first_epoch, release first_release)
    : cluster(nodes, slow_cluster(seed)), release_(first_release) {
  auto& all = machines();
  auto id = all.cluster_id_ = std::format("{:016x}", seed);
  std::vector<founder> founders;
  raft::snapshot_meta meta{log_index{first_epoch}, raft::term{1}, {}};
  for (std::size_t node = 0; node < nodes; ++node) {
    auto& one = all.at(node);
    cluster.crash(node);
    founders.push_back({one.id, one.uuid, one.name, one.name + ":0"});
    meta.conf.voters.push_back(one.id);
  }
  proto::MapSnapshot first;
  shard_map::found(id, founders, meta.index, 4096, map_level).save(first);
  for (auto& one : all.machines_)
    one->disk.found(meta, first.SerializeAsString());

  auto host = [&](const entities::entity_type& type) {
    bool has_objects = has_object_ledgers && type.name != "account";
    regions_.emplace(type.name,
                     (cluster.*member_of(test::cluster_adds_entity{}))(
                         has_objects ? test::with_objects(type) : type,
                         {partitions}, entities::presence::host));
  };
  test::bytes_object::padding = 70'000;
  auto declare = [&]<class... Es>(release which, auto state, const Es*...) {
    using state_type = decltype(state);
    (host(entities::typed_api<Es>::type()), ...);
    cluster.mirror<account<state_type>>("rows", mirror_rows<state_type>{});
    installers_[which] = [&all, steps = std::exchange(all.preparations_, {}),
                          hosted = std::exchange(all.regions_, {})] {
      all.preparations_ = steps;
      all.regions_ = hosted;
    };
  };
  constexpr const ledger* ledgers = nullptr;
  declare(release::old, OldBooks{}, static_cast<old_account*>(nullptr),
          ledgers);
  declare(release::current, Books{}, static_cast<new_account*>(nullptr),
          ledgers, static_cast<coupon*>(nullptr));
  for (std::size_t node = 0; node < nodes; ++node)
    start(node);
  cluster.settle();
}

void deployment::start(std::size_t node) {
  installers_.at(release_)();
  cluster.set_release(node, has_changed_job); // so it is another executable
  cluster.start(node);
  if (on_start)
    on_start(node);
}

// -- the map ------------------------------------------------------------------

const region_record* deployment::record_of(const std::string& name) {
  return machines().newest_map()->region(name);
}

std::vector<std::string> deployment::region_names() {
  std::vector<std::string> names;
  for (auto& [id, one] : machines().newest_map()->regions())
    names.push_back(one.settings.name);
  return names;
}

bool deployment::is_running(const std::string& name, partition_id partition) {
  auto* found = machines().find(name, partition);
  return found && found->stage == stage::running;
}

bool deployment::has_running(const std::string& name) {
  auto* found = record_of(name);
  return found && std::ranges::all_of(found->partitions, [](auto& one) {
           return one.stage == stage::running;
         });
}

region_growth deployment::growth(const std::string& name) {
  return record_of(name)->growth;
}

key_layout deployment::layout(const std::string& name) {
  return growth(name).layout;
}

std::uint64_t deployment::cluster_time_ms() {
  auto& plane = machines().live(0).plane();
  return plane.clock().time_ms(plane.now());
}

std::size_t deployment::subscribers(const std::string& name) {
  std::size_t sum = 0;
  for (std::size_t node = 0; node < nodes; ++node)
    sum += machines().live(node).plane().find(name)->meter->subscribers;
  return sum;
}

// -- commands -----------------------------------------------------------------

void deployment::deploy(release next) {
  release_ = next;
  for (std::size_t node = 0; node < nodes; ++node) {
    cluster.stop(node, node::stop_kind::restart);
    start(node);
    cluster.run_until([&] { return machines().live(node).core().joined(); });
    cluster.run_for(1s);
  }
}

// All nodes share the code, so they stop together.
void deployment::deploy_job(bool is_changed) {
  for (std::size_t node = 0; node < nodes; ++node)
    cluster.request_stop(node, node::stop_kind::restart);
  for (std::size_t node = 0; node < nodes; ++node)
    cluster.run_until([&] { return !cluster.running(node); });
  has_changed_job = is_changed;
  for (std::size_t node = 0; node < nodes; ++node)
    start(node);
  for (std::size_t node = 0; node < nodes; ++node)
    cluster.run_until([&] { return machines().live(node).core().joined(); });
  cluster.run_until([&] { return is_running("account", 1); });
}

void deployment::crash_and_start(std::size_t node,
                                 std::chrono::milliseconds downtime) {
  cluster.crash(node);
  cluster.run_for(downtime);
  start(node);
  cluster.run_until([&] { return machines().live(node).core().joined(); });
}

void deployment::shift_clocks(std::chrono::milliseconds by) {
  machines().time_.shift_wall_clock(by);
}

void deployment::after(std::chrono::nanoseconds delay,
                       std::function<void()> task) {
  machines().time_.after(delay, std::move(task));
}

void deployment::delete_region(const std::string& name) {
  proto::CommandRequest request;
  request.mutable_map()->mutable_delete_region()->set_region(name);
  machines().command(request, "deleting " + name);
}

std::optional<std::string> deployment::control(entities::call request) {
  std::optional<std::string> reply;
  request.kind = entities::item_kind::control;
  request.timeout = 10s;
  request.done = [&](const entities::outcome& result) {
    if (result.code == errc::none)
      reply = result.bytes;
  };
  cluster.via(0).entity_port().start_and_wait(std::move(request));
  return reply;
}

proto::PendingReport deployment::pending(const std::string& name,
                                         proto::PendingCommand::Action action,
                                         const proto::PendingFilter& filter) {
  proto::PendingReport sum;
  proto::ScanEntities request;
  request.mutable_pending()->set_action(action);
  *request.mutable_pending()->mutable_filter() = filter;
  do {
    auto call = entities::scan_call(regions_.find(name)->first, {}, {});
    call.payload = request.SerializeAsString();
    proto::EntityPage page;
    if (auto reply = control(call); !reply || !page.ParseFromString(*reply))
      page.mutable_pending()->add_missed(0);
    entities::add_report(sum, page.pending());
    request.set_from(page.next());
  } while (!request.from().empty());
  return sum;
}

proto::ViewStatus deployment::command_mirror(proto::ViewCommand::Action action,
                                             bool takes_over) {
  auto request = entities::migration_call(new_account::name, {}, {}, {});
  proto::ViewCommand command;
  command.set_action(action);
  command.mutable_view()->set_name("rows");
  command.set_takes_over(takes_over);
  request.payload = command.SerializeAsString();
  proto::ViewReport report;
  std::ignore = report.ParseFromString(control(request).value_or(""));
  return report.views().empty() ? proto::ViewStatus{} : report.views(0);
}

void deployment::add_mirror(std::size_t node, const std::string& name) {
  using entities::entity_runtime;
  entity_runtime::of(machines().live(node).actors(),
                     entity_runtime::threads::simulated)
      .add_mirror(new_account::name, name,
                  entities::mirror_function<Books>([](auto&) {}));
}

std::string deployment::wrong_row() {
  auto rows = outside.rows;
  std::erase_if(rows, [](auto& one) { return !one.second.state; });
  std::string cursor;
  do {
    auto page = cluster.scan<new_account>({}, cursor).get().value();
    for (auto& [key, state] : page.entries) {
      if (release_ == release::old)
        state.clear_new_field();
      auto found = rows.extract(key);
      if (found && release_ == release::old)
        found.mapped().state->clear_new_field();
      if (!found
          || found.mapped().state->SerializeAsString()
                 != state.SerializeAsString())
        return key;
    }
    cursor = page.next;
  } while (!cursor.empty());
  return rows.empty() ? "" : rows.begin()->first;
}

void deployment::finish_upgrade() {
  proto::CommandRequest request;
  request.mutable_map()->mutable_raise_level()->set_level(map_level_newest);
  machines().command(request, "the upgrade");
}

bool deployment::scrub() {
  bool is_complete = true;
  for (auto& name : region_names()) {
    auto report = pending(name, proto::PendingCommand::ACTION_COUNT);
    for (auto& group : report.groups())
      if (group.unjournalled_jobs() > 0)
        return false;
  }
  cluster.run_for(entities::scrub_age + 1s);
  for (auto& name : region_names())
    for (partition_id p = 0; p < growth(name).partitions(); ++p) {
      proto::ScrubResult page;
      do {
        proto::ScrubReplies request;
        request.set_partition(p);
        request.set_from(page.next());
        auto reply = is_running(name, p)
                         ? control({.region = regions_.find(name)->first,
                                    .type = entities::scrub_type,
                                    .payload = request.SerializeAsString(),
                                    .procedure = entities::start_scrub})
                         : std::nullopt;
        is_complete &= page.ParseFromString(reply.value_or("")) && reply
                       && page.kept().ByteSizeLong() == 0;
      } while (!page.next().empty());
    }
  return is_complete;
}

// -- backups ------------------------------------------------------------------

std::vector<node_id> deployment::sources_of(const std::string& name,
                                            partition_id partition) {
  if (is_running(name, partition))
    return {machines().find(name, partition)->owner};
  return troupe::backup::sources_of(*machines().newest_map(),
                                    {record_of(name)->id, partition});
}

std::string deployment::state_of(const std::string& name,
                                 partition_id partition) {
  auto sources = sources_of(name, partition);
  auto source =
      sources.at(partition % std::max<std::size_t>(sources.size(), 1));
  for (auto& one : machines().machines_)
    if (one->id == source)
      return one->disk.image_of({record_of(name)->id, partition}).state();
  return {}; // the child of a split that has just begun
}

backup deployment::back_up() {
  cluster.run_until([&] {
    for (auto& name : region_names())
      for (partition_id p = 0; p < growth(name).partitions(); ++p)
        if (sources_of(name, p).empty())
          return false;
    return true;
  });
  backup saved{{},
               cluster.wall_clock(),
               machines().newest_map()->version().value,
               machines().newest_map()->level(),
               release_,
               machines().newest_map()->deleted_names()};
  std::erase_if(saved.deleted_regions,
                [&](auto& name) { return record_of(name); });
  for (auto& name : region_names()) {
    auto& one =
        saved.regions[name] = {record_of(name)->settings, growth(name), {}};
    while (one.states.size() < one.growth.partitions())
      one.states.push_back(state_of(name, one.states.size()));
  }
  return saved;
}

using record_map =
    std::map<std::pair<entities::table, std::string>, std::string>;

static record_map records_in(std::string_view state) {
  record_map all;
  storage::each_field(state, [&](auto& field) {
    storage::each_write_in(field, [&](auto in, auto key, auto value) {
      if (value)
        all[{in, std::string{key}}] = *value;
      else
        all.erase({in, std::string{key}});
    });
  });
  return all;
}

std::vector<std::string> deployment::records(const std::string& name,
                                             partition_id partition) {
  std::vector<std::string> values;
  for (auto& [key, value] : records_in(state_of(name, partition)))
    values.push_back(value);
  return values;
}

// As `troupectl backup restore --hold`.
static void hold_work(std::string& state) {
  using namespace entities;
  pause_list pauses;
  std::ignore = pauses.stored.ParseFromString(
      records_in(state)[{table::meta, std::string{pauses_key}}]);
  for (auto kind : {proto::PENDING_KIND_TIMERS, proto::PENDING_KIND_EFFECTS}) {
    proto::PendingFilter all;
    all.set_kind(kind);
    pauses.add(all);
  }
  storage::put_entry(state,
                     std::string{list_header}
                         + joined_fields(table::meta, pauses_key,
                                         pauses.stored.SerializeAsString()));
}

deployment::deployment(std::uint64_t seed, const backup& saved, bool holds_work,
                       std::chrono::milliseconds downtime)
    : deployment(seed, saved.map_level, saved.map_version + 1000,
                 saved.running) {
  shift_clocks(saved.time + downtime - cluster.wall_clock());
  proto::CommandRequest request;
  auto& plan = *request.mutable_map()->mutable_restore();
  auto send = [&](proto::Restore::Phase phase) {
    plan.set_phase(phase);
    machines().command(request, "the restore");
    cluster.run_for(1s);
    plan.set_epoch(machines().newest_map()->version().value);
  };
  for (auto& [name, one] : saved.regions)
    if (!record_of(name)) {
      to_proto(one.settings, *plan.add_absent());
      plan.mutable_absent()->rbegin()->set_partitions(one.growth.layout.base);
    }
  if (plan.absent_size() > 0)
    send(proto::Restore::BEGIN);
  plan.clear_absent();
  for (auto& [name, one] : saved.regions) {
    auto& target = *plan.add_targets();
    target.set_region(record_of(name)->id.value);
    to_proto(one.growth, *target.mutable_growth());
  }
  send(proto::Restore::BEGIN);
  send(proto::Restore::RESIZE);
  replication::entry_id last{epoch{plan.epoch()}, plan.epoch()};
  for (int i = 0; auto& [name, one] : saved.regions) {
    auto& target = *plan.mutable_targets(i++);
    for (partition_id p = 0; p < one.states.size(); ++p) {
      auto state = one.states[p];
      if (holds_work)
        hold_work(state);
      storage::put_entry(state,
                         std::string{entities::list_header}
                             + entities::joined_fields(
                                 entities::table::meta, entities::restored_key,
                                 holds_work ? std::string_view{}
                                            : entities::restored_for_good));
      put_last_entry(state, last);
      target.add_nodes(machines().at(p % nodes).id.value);
      machines().live(p % nodes).plane().replication()->install(
          {{record_of(name)->id, p},
           last,
           std::make_shared<const std::string>(std::move(state)),
           true,
           {0, true}});
    }
  }
  cluster.run_for(1s);
  plan.mutable_deleted_regions()->Add(saved.deleted_regions.begin(),
                                      saved.deleted_regions.end());
  plan.set_phase(proto::Restore::FINISH);
  machines().command(request, "the restore");
  for (auto& name : region_names())
    for (partition_id p = 0; p < layout(name).count; ++p)
      cluster.run_until([&] {
        return is_running(name, p) || record_of(name)->hosts.empty();
      });
}

} // namespace firm
