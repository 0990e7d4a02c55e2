// From options to a member of a cluster.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <utility>

#include <caf/atom.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/scheduling/run_soon.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/raft.pb.h>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/complaints.hpp>
#include <troupe/runtime/link/net.hpp>
#include <troupe/runtime/log/copy_mark.hpp>
#include <troupe/runtime/log/first_snapshot.hpp>
#include <troupe/runtime/log/regions_file.hpp>
#include <troupe/runtime/log/temporary_directory.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/no_descriptors.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/options/sources.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

namespace {

std::uint64_t random_number() {
  std::random_device device;
  return (std::uint64_t{device()} << 32 | device()) | 1;
}

std::string to_text(const std::array<std::uint8_t, 16>& bytes) {
  return std::string{bytes.begin(), bytes.end()};
}

} // namespace

failure node::impl::start() {
  auto expected = phase::made;
  if (!phase_.compare_exchange_strong(expected, phase::starting))
    return {errc::wrong_state, "the node was started before",
            "create a new node"};
  keep_messages_harmless();
  set_log_format(options_.log_format);
  // Both ports before anybody hears of this node: a start that fails for want
  // of one leaves nothing behind.
  auto steps = {&impl::open_directory,  &impl::open_telemetry,
                &impl::find_open_ports, &impl::open_links,
                &impl::open_http,       &impl::enter_cluster,
                &impl::open_core,       &impl::wait_until_joined};
  auto why = check(options_);
  if (!why)
    why = refuse_open_ports(options_);
  if (!why && !options_.log.empty())
    logger().set_level(spdlog::level::from_str(options_.log));
  else if (!why && !options_.join.empty())
    tell_of_cluster();
  if (options_.sources)
    for (auto& doubt : options_.sources->doubts)
      logger().warn("{}", doubt);
  expect_reloads();
  if (!why)
    why = check_regions();
  for (auto step : steps)
    if (!why)
      why = (this->*step)();
  if (why) {
    stop(stop_kind::now);
    return why;
  }
  phase_ = phase::started;
  // It may have been told to restart since it is up.
  member_->post([this](coordinator_actor& c) { nodes_changed(c.core()); });
  return {};
}

failure node::impl::open_directory() {
  disk::when_out_of_descriptors(warn_of_no_descriptors);
  boot_id_ = random_number();
  data_ = options_.data;
  std::unique_lock guard{regions_mutex_};
  bool keeps = std::any_of(regions_.begin(), regions_.end(), [](auto& kv) {
    return kv.second.hosts && kv.second.settings.durable();
  });
  guard.unlock();
  // With another directory it would replace itself, and lose what it keeps.
  constexpr auto usual = "troupe-data";
  keeps = keeps
          || (data_.empty() && !options_.name.empty()
              && options_.name
                     == disk::identity_file::name_in(disk::posix_file_system(),
                                                     usual));
  if (data_.empty() && keeps) {
    data_ = usual;
    logger().warn("durable regions store their data in {}: set another "
                  "directory with --data or node_options::data",
                  std::filesystem::absolute(data_).string());
  }
  if (data_.empty()) {
    auto made = disk::make_temporary_directory();
    if (!made)
      return {errc::data_directory, made.error().what,
              "set a data directory, or TMPDIR"};
    data_ = *made;
    temporary_ = true;
  }
  std::error_code ignored;
  // The program may change its working directory.
  if (auto whole = std::filesystem::absolute(data_, ignored); !whole.empty())
    data_ = whole.string();
  std::filesystem::create_directories(
      std::filesystem::path{data_}.parent_path(), ignored);
  auto lock = disk::directory_lock::acquire(disk::posix_file_system(), data_);
  if (!lock)
    return from_disk(lock.error());
  lock_ = std::make_unique<disk::directory_lock>(std::move(*lock));
  if (auto mark = disk::check_copy_mark(lock_->fs(), data_); !mark)
    return {errc::foreign_node, mark.error().what, ""};
  disk::identity_file file{*lock_};
  auto found = file.load();
  if (!found)
    return from_disk(found.error());
  if (*found) {
    identity_.change([&](auto& id) { id = **found; });
    if (!options_.name.empty() && options_.name != identity_.name)
      return {errc::data_directory,
              "the data directory " + data_ + " belongs to node '"
                  + identity_.name + "', not '" + options_.name + "'",
              "start with that name, or choose an empty directory"};
  } else {
    identity_.node_uuid = disk::random_uuid();
    identity_.name = options_.name;
    if (identity_.name.empty())
      identity_.name =
          "node-" + disk::to_string(identity_.node_uuid).substr(0, 6);
    if (auto stored = file.store(identity_); !stored)
      return from_disk(stored.error());
  }
  return {};
}

failure node::impl::open_links() {
  auto settings = link::for_frames_of(options_.settings.frame_bytes_max);
  settings.seed = boot_id_;
  links_ =
      std::make_unique<link::asio_transport>(settings, options_.listen, *this);
  std::unique_lock guard{mutex_}; // for state_for_systemd
  entry_.emplace(cluster_entry::parts{
      .options = options_,
      .address = address_,
      .self = identity_,
      .directory = *lock_,
      .links = *links_,
      .actors = *member_,
      .map = mirror_,
      .stop_asked = stop_asked_,
      .meanwhile = [this] { reload_if_asked(); },
      .give_up =
          [this](const failure& why) {
            if (phase_ == phase::starting)
              give_up(why);
          },
      .is_copy =
          [this](const failure& why) {
            if (phase_ == phase::starting)
              stop_process(why);
          },
      .stop = [this](const failure& why) { give_up(why); }});
  guard.unlock();
  // The host as it was written: so it stands in join lists.
  address_ = options_.advertise.empty() ? options_.listen : options_.advertise;
  keys_.emplace(*links_);
  if (auto why = keys_->open(options_.tls, address_, options_.http_client_ca))
    return {errc::invalid_setting, why->what, why->step};
  if (auto own = keys_->now().own; own && !own->names_itself())
    logger().warn("{}: tls.names does not match its own certificate: nodes "
                  "with the same list refuse it",
                  identity_.name);
  files_.add([this] { tell_of_keys(keys_->look()); });
  link_metrics_.emplace(metrics_, *links_, *keys_);
  open_inquiries();
  if (auto why = links_->start())
    return {errc::address_in_use, why->text, ""};
  auto bound = links_->local_address();
  if (address_.ends_with(":0"))
    address_.replace(address_.size() - 2, 2, bound.substr(bound.rfind(':')));
  return {};
}

void node::impl::tell_of_keys(
    const std::optional<link::link_keys::news>& x) const {
  if (x)
    logger().log(x->good ? spdlog::level::info : spdlog::level::err, "{}: {}",
                 identity_.name, x->text);
}

failure node::impl::enter_cluster() {
  if (http_)
    links_->set_http_address(http_->url());
  return entry_->enter();
}

// -- the core -----------------------------------------------------------------

// A founder starts from the map that all founders know. Who was admitted to
// another cluster meanwhile still has the set, and nothing comes of it.
failure node::impl::begin_as_founder(disk::raft_store& store,
                                     raft::recovered& found) {
  auto& snapshot = found.snapshot;
  bool empty = snapshot.index == raft::log_index{};
  auto set = boot::founding_set_from(identity_.founding);
  if (!set)
    return !empty || identity_.founding.empty()
               ? failure{}
               : failure{errc::data_directory,
                         "the list of initial members cannot be read",
                         "start with an empty data directory"};
  auto founding = boot::found(*set);
  auto& voters = snapshot.conf.voters;
  if (bytes_as<disk::uuid>(founding.cluster.bytes) != identity_.cluster) {
    // Earlier releases began with it all the same.
    if (snapshot.index.value == founding.first_index && found.log.empty()
        && std::find(voters.begin(), voters.end(), identity_.node)
               == voters.end())
      return {errc::data_directory,
              "its log contains only the start of another cluster, whose "
              "bootstrap never completed",
              "forget the node, and start it with an empty data directory"};
    return {};
  }
  if (!empty)
    return {};
  if (founding.first_index == 1
      && (founding.map_level > 1 || since_2025_ms() == 1))
    logger().warn("{}: the clock was not set at startup, so the epochs of this "
                  "new cluster begin at 1: an external store that has seen "
                  "epochs of an earlier cluster will reject them; if you use "
                  "such a store, set the clock and bootstrap the cluster again",
                  identity_.name);
  std::vector<founder> founders;
  snapshot = {raft::log_index{founding.first_index}, raft::term{1}, {}};
  for (auto& m : founding.members) {
    founders.push_back({m.node, to_text(m.uuid.bytes), m.name, m.address});
    voters.push_back(m.node);
  }
  proto::MapSnapshot first;
  shard_map::found(to_text(identity_.cluster), founders, snapshot.index, 0,
                   founding.map_level)
      .save(first);
  found.hard = {snapshot.term, {}, snapshot.index};
  auto saved =
      disk::install_first_snapshot(store, snapshot, first.SerializeAsString());
  return saved ? failure{} : from_disk(saved.error());
}

failure node::impl::open_core() {
  auto who = identity_.copy();
  auto opened = disk::raft_store::open(*lock_, {.marks_end = true}, who);
  if (!opened) {
    auto why = opened.error();
    if (why.code == disk::errc::corrupt && disk::load_regions(*lock_, who))
      why.what += "; if no node has an intact copy: troupectl raft recover DIR";
    return from_disk(why);
  }
  auto& recovered = opened->state;
  if (auto why = begin_as_founder(*opened->store, recovered))
    return why;
  auto& admitted = entry_->admitted();
  if (admitted && recovered.hard.term < admitted->term) {
    // It may have voted under an id that it now bears: it will not again in
    // the term in which it was admitted.
    raft::persist_batch vote;
    vote.id = 1;
    vote.hard = raft::hard_state{admitted->term, identity_.node, {}};
    vote.must_sync = true;
    if (auto written = opened->store->write({&vote, 1}); !written)
      return from_disk(written.error());
    recovered.hard = *vote.hard;
  }
  node_recovered disk;
  if (recovered.snapshot.index != raft::log_index{}) {
    auto reader = opened->store->open_snapshot();
    if (!reader)
      return from_disk(reader.error());
    auto bytes = reader->read_all();
    if (!bytes)
      return from_disk(bytes.error());
    disk.snapshot = std::make_shared<const std::string>(std::move(*bytes));
  }
  disk.log = std::move(recovered);
  if (disk.log.hard.commit < disk.log.snapshot.index)
    disk.log.hard.commit = disk.log.snapshot.index;
  if (disk.log.hard.term < disk.log.snapshot.term)
    disk.log.hard = {disk.log.snapshot.term, {}, disk.log.hard.commit};
  auto states = disk::partition_state_files::open(*lock_);
  if (!states)
    return from_disk(states.error());
  auto events = disk::event_log::open(*lock_, who, true);
  if (!events)
    return from_disk(events.error());

  node_config config;
  config.self = identity_.node;
  config.started = identity_.self;
  config.boot_id = boot_id_;
  config.seed = boot_id_ ^ identity_.node.value;
  config.name = identity_.name;
  config.address = address_;
  config.http_address = http_ ? http_->address() : "";
  config.roles = options_.roles;
  config.labels = options_.labels;
  config.reserved = options_.reserved;
  config.weight = options_.weight;
  config.version = version();
  config.keeps_disk = !temporary_;
  config.time_ms = wall_ms();
  config.last_time_ms = time_note::load(data_);
  config.settings = live_.now().settings; // perhaps read again meanwhile
  config.strategies = strategies_;

  if (!temporary_)
    identity_path_ = data_ + "/identity";
  health_.watch_directory();
  files_.add([this] { health_.memory.refresh(); });
  if (config.settings.crash_reports)
    crashes_.emplace(*member_, data_, config.self, config.started);
  disk_ = std::make_unique<disk_writer>(
      std::move(opened->store), std::move(*states), std::move(*events),
      options_.settings.keep_tail,
      disk_writer::callbacks{
          [this](disk_done done) { member_->tell(std::move(done)); },
          [this](const failure& why) { stop_process(why); },
          [this](const disk::refusal& why) {
            if (why.code == disk::errc::no_space)
              logger().warn("{}: cannot save a snapshot of the map, so its log "
                            "keeps growing: {}",
                            identity_.name, why.what);
            member_->post(
                [](coordinator_actor& c) { c.core().snapshot_failed(); });
          },
          [this](log_index at, const disk::refusal& why) {
            if (why.code == disk::errc::no_space)
              logger().warn(
                  "{}: no disk space for the leader's snapshot of the map: {}",
                  identity_.name, why.what);
            member_->post([at](coordinator_actor& c) {
              c.core().snapshot_refused(boot_now(), at);
            });
          },
          [this] { health_.check_disk_space(true); },
          [this](const std::string& region, partition_id p,
                 const disk::refusal& why) {
            logger().error("{}: the saved state of region '{}', partition {}, "
                           "cannot be read: {}",
                           identity_.name, for_people(region), p, why.what);
          },
          [this](boot_time took) { log_writes_.observe(in_seconds(took)); },
          [this](boot_time took, std::size_t bytes) {
            event_writes_.observe(in_seconds(took));
            event_bytes_.inc(bytes);
          },
          [this](bool log_starved) {
            look_at_directory();
            health_.check_disk_space(log_starved);
          }},
      log_in_memory{{disk.log.snapshot, disk.snapshot}, disk.log.log});
  if (auto why = store_.start(disk_->logged(), data_, identity_.name))
    return why;
  health_.damage.start(identity_.name, data_, *disk_, {mirror_, *lock_, who},
                       config.settings.files_checked_every);
  link::identity self;
  self.cluster = bytes_as<link::bytes16>(identity_.cluster);
  self.uuid = bytes_as<link::bytes16>(identity_.node_uuid);
  std::vector<link::peer_address> first;
  if (admitted)
    for (auto& m : admitted->members)
      first.push_back({m.node, {}, m.address});
  member_->start({*this, *disk_, *links_, {boot_now, wall_ms}},
                 std::move(config), std::move(disk), self, first);
  open_storage_service();
  time_note_.emplace(data_, member_->plane());
  member_->post([](auto&) { run_soon(5); });
  if (admitted)
    member_->post([all = admitted->members](coordinator_actor& c) {
      for (auto& m : all)
        c.is_member(m.node, to_text(m.uuid.bytes), m.address);
      c.relink();
    });
  std::lock_guard guard{regions_mutex_};
  for (auto& [name, region] : regions_)
    member_->host(region);
  return {};
}

failure node::impl::open_http() {
  if (options_.http.empty()) {
    expect_safety_reloads();
    return {};
  }
  http::http_settings settings;
  auto where = *link::parse_address(options_.http); // checked with the options
  settings.host = where.host;
  settings.port = where.port;
  settings.limits.key_bytes_max = options_.settings.key_bytes_max;
  settings.header_bytes_max += 3 * options_.settings.key_bytes_max; // encoded
  http_keys_.emplace(*keys_);
  if (auto why = http_keys_->open(options_))
    return {errc::invalid_setting, why->what, why->step};
  files_.add([this] { tell_of_keys(http_keys_->look()); });
  settings.safety = http_keys_->safety();
  guests_.emplace(identity_.name);
  if (auto why = guests_->open(options_))
    return why;
  files_.add([this] { guests_->look(); });
  expect_safety_reloads();
  settings.guests = guests_->book();
  http_ = std::make_unique<http_backend>(
      http_backend::parts{
          .options = options_,
          .live = live_,
          .reload = [this] { return reload(); },
          .self = identity_,
          .address = address_,
          .data = data_,
          .little_room = health_.has_little_room,
          .problems = [this] { return health_.all_problems(); },
          .is_stopping = [this] { return phase_ > phase::started; },
          .activity = *activity_,
          .others = *inquiries_,
          .storage = storage_,
          .entry = *entry_,
          .map = mirror_,
          .events = events_,
          .metrics = metrics_,
          .system = *system_,
          .actors = *member_},
      settings);
  auto port = http_->server().start();
  if (!port)
    return {errc::address_in_use, port.error().detail, port.error().hint};
  return {};
}

void node::impl::tell_of_waiting(boot_time so_far) {
  std::vector<std::string> voters;
  for (auto id : mirror_.state().members.voters)
    voters.push_back(mirror_.name_of(id));
  logger().warn("{}: waiting for its cluster for {}: it needs a majority of "
                "the voters, last known to be {}; {}",
                identity_.name, seconds_of(so_far), list_of(voters, "unknown"),
                entry_->way_out(data_));
}

failure node::impl::wait_until_joined() {
  auto began = boot_now();
  complaints said;
  auto over = [&] {
    return mirror_.state().joined || broken_ || stop_asked_ >= 0;
  };
  for (;;) {
    if (auto why = entry_->ask_neighbours(boot_now() - began))
      return why;
    std::unique_lock guard{mutex_};
    if (changed_.wait_for(guard, std::chrono::seconds{3}, over))
      break;
    guard.unlock();
    reload_if_asked();
    if (said.add("", "waits"))
      tell_of_waiting(boot_now() - began);
  }
  std::unique_lock guard{mutex_};
  // It asks to be up as soon as it finds a leader, and would then look as if it
  // had crashed. A newcomer is a member already: only once it is up can it
  // leave.
  if (stop_asked_ != static_cast<int>(stop_kind::now)) {
    auto is_up = [&] { return mirror_.state().joined || broken_; };
    changed_.wait_for(guard, std::chrono::seconds{1}, is_up);
    if (entry_->admitted() || mirror_.state().leadership.leader)
      changed_.wait_for(guard, std::chrono::seconds{4}, is_up);
  }
  if (broken_)
    return *broken_;
  if (!mirror_.state().joined)
    return {errc::stopping, "stopped before it had joined its cluster",
            "restart it when a majority of the voters can run; if it will not "
            "return and 'troupectl nodes' lists it, forget it"};
  entry_->is_up();
  return {};
}

} // namespace troupe
