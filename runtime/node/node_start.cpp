#include <cerrno>
#include <random>

#include <troupe/actors/plane/message/payload_limits.hpp>
#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/actors/scheduling/run_soon.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/link/net.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/data_directory.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/options/sources.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

static std::uint64_t random_number() {
  std::random_device device;
  return (std::uint64_t{device()} << 32 | device()) | 1;
}

static std::size_t threads_for(std::size_t setting,
                               std::size_t processors_each) {
  constexpr std::size_t processors_max = 32;
  auto processors = std::min(usable_processors(), processors_max);
  return setting > 0 ? setting
                     : std::max<std::size_t>(1, processors / processors_each);
}

static void tell_of_keys(const node_parts& node,
                         const std::optional<link::link_keys::news>& x) {
  if (x)
    logger().log(x->good ? spdlog::level::info : spdlog::level::err, "{}: {}",
                 node.name(), x->text);
}

failure node::impl::start() {
  auto expected = node_phase::made;
  if (!node_.phase.compare_exchange_strong(expected, node_phase::starting))
    return {errc::wrong_state, "the node was started before",
            "create a new node"};
  keep_messages_harmless();
  set_log_format(node_.options.log_format);
  // Both ports before anybody hears of this node: a start that fails for want
  // of one leaves nothing behind.
  auto steps = {&impl::open_data,        &impl::open_telemetry,
                &impl::open_links,       &impl::open_http,
                &impl::enter_cluster,    &impl::open_core,
                &impl::wait_until_joined};
  auto why = check(node_.options);
  if (!why && !node_.own_system && node_.options.configure_caf)
    why = {errc::invalid_setting,
           "configure_caf cannot change the program's own actor system",
           "apply it to that system's configuration instead"};
  if (!why)
    why = reloader_.refuse_open_ports(node_.options);
  if (!why && !node_.options.log.empty())
    logger().set_level(spdlog::level::from_str(node_.options.log));
  else if (!why && !node_.options.join.empty())
    tell_of_cluster();
  if (node_.options.sources)
    for (auto& doubt : node_.options.sources->doubts)
      logger().warn("{}", doubt);
  reloader_.expect_reloads();
  if (!why)
    why = check_regions();
  for (auto step : steps)
    if (!why)
      why = (this->*step)();
  if (why) {
    stop(stop_kind::now);
    return why;
  }
  node_.health.start();
  node_.phase = node_phase::started;
  // Only the map tells which regions are new. Others may have a state by now.
  if (auto refusal = check_new_regions()) {
    stop(stop_kind::drain);
    return refusal;
  }
  // It may have been told to restart since it is up.
  node_.actors->post(
      [this](coordinator_actor& c) { observer_.nodes_changed(c.core()); });
  return {};
}

failure node::impl::open_data() {
  node_.boot_id = random_number();
  std::unique_lock guard{regions_mutex_};
  bool keeps_state = std::ranges::any_of(
      regions_, [](auto& kv) { return kv.second.needs_directory; });
  std::optional<partition_id> only;
  for (auto& [name, region] : regions_)
    only = only ? only : region.only;
  guard.unlock();
  return open_directory(node_, keeps_state, only);
}

failure node::impl::open_telemetry() {
  add_log_node(node_.name());
  auto settings =
      tracing::read_export_settings(node_.options, [](const std::string& name) {
        auto* value = std::getenv(name.c_str());
        return std::string{value ? value : ""};
      });
  for (auto& warning : settings.warnings)
    logger().warn("{}: {}", node_.name(), warning);
  if (!settings.collector)
    return {};
  settings.resource.emplace("service.name", program_invocation_short_name);
  settings.resource.emplace("service.instance.id", node_.name());
  auto& exported =
      node_.metrics.count("troupe_spans_exported_total",
                          "Spans that the trace collector accepted.");
  auto& dropped = node_.metrics.count(
      "troupe_spans_dropped_total",
      "Spans lost because the collector was absent, slow or refused them.");
  node_.spans.emplace(tracing::span_exporter::config{
      .settings = std::move(settings),
      .version = std::string{version()},
      .on_exported = [&exported](std::size_t count) { exported.inc(count); },
      .on_dropped =
          [&dropped, name = node_.name(),
           logged = std::make_shared<complaints>()](std::size_t count,
                                                    const std::string& cause) {
            dropped.inc(count);
            if (logged->add("", "spans"))
              logger().warn("{}: spans are being dropped: {}", name, cause);
          }});
  node_.actors->plane().set_tracer(&*node_.spans);
  return {};
}

void node::impl::open_inquiries() {
  node_.activity.emplace(
      node_.actors->plane().regions(),
      [this] { return node_.health.memory.limit(); }, node_.data);
  node_.others.emplace(
      [this] { return node_.health.node_problems(); },
      [this](node_id to, frame_kind kind, std::string_view bytes) {
        std::array parts{bytes};
        node_.links->send(to, {link::frame_class::control,
                               static_cast<std::uint8_t>(kind),
                               {},
                               parts});
      },
      [this](auto& query) { return node_.activity->read(query); });
}

failure node::impl::open_links() {
  reloader_.find_open_ports();
  auto settings =
      link::for_frames_of(link_frame_bytes_max(node_.options.settings));
  settings.seed = node_.boot_id;
  settings.threads = threads_for(node_.options.settings.link_threads, 4);
  while (node_.arrivals.size() <= settings.threads)
    node_.arrivals.emplace_back(*node_.system);
  settings.detour_after =
      std::clamp(node_.options.settings.lease / 5, settings.detour_after,
                 settings.silence_timeout / 2);
  node_.links = std::make_unique<link::asio_transport>(
      settings, node_.options.listen, link_handler_);
  std::unique_lock guard{node_.mutex}; // for state_for_systemd
  node_.entry.emplace(cluster_entry::parts{
      .options = node_.options,
      .address = node_.address,
      .self = node_.identity,
      .directory = *node_.directory,
      .links = *node_.links,
      .actors = *node_.actors,
      .map = node_.mirror,
      .stop_asked = node_.stop_asked,
      .meanwhile = [this] { reloader_.reload_if_asked(); },
      .give_up =
          [this](const failure& why) {
            if (node_.phase == node_phase::starting)
              node_.give_up(why);
          },
      .is_copy =
          [this](const failure& why) {
            if (node_.phase == node_phase::starting)
              node_.stop_process(why);
          },
      .stop = [this](const failure& why) { node_.give_up(why); }});
  guard.unlock();
  // The host as it was written: so it stands in join lists.
  node_.address = node_.options.advertise.empty() ? node_.options.listen
                                                  : node_.options.advertise;
  node_.keys.emplace(*node_.links);
  if (auto why = node_.keys->open(node_.options.tls, node_.address,
                                  node_.options.http_client_ca))
    return {errc::invalid_setting, why->what, why->step};
  if (auto own = node_.keys->now().own; own && !own->names_itself())
    logger().warn("{}: tls.names does not match its own certificate: nodes "
                  "with the same list refuse it",
                  node_.name());
  node_.files.add([this] { tell_of_keys(node_, node_.keys->look()); });
  node_.link_gauges.emplace(node_.metrics, *node_.links, *node_.keys);
  open_inquiries();
  if (auto why = node_.links->start())
    return {errc::address_in_use, why->text, ""};
  auto bound = node_.links->local_address();
  if (node_.address.ends_with(":0"))
    node_.address.replace(node_.address.size() - 2, 2,
                          bound.substr(bound.rfind(':')));
  return {};
}

failure node::impl::open_http() {
  node_.view.started_at = boot_now();
  if (node_.options.http.empty()) {
    reloader_.expect_safety_reloads();
    return {};
  }
  http::http_settings settings;
  auto where =
      *link::parse_address(node_.options.http); // checked with the options
  settings.host = where.host;
  settings.port = where.port;
  settings.threads =
      static_cast<int>(threads_for(node_.options.settings.http_threads, 2));
  settings.limits.key_bytes_max = node_.options.settings.key_bytes_max;
  settings.header_bytes_max +=
      3 * node_.options.settings.key_bytes_max; // encoded
  node_.https.emplace(*node_.keys);
  if (auto why = node_.https->open(node_.options))
    return {errc::invalid_setting, why->what, why->step};
  node_.files.add([this] { tell_of_keys(node_, node_.https->look()); });
  settings.safety = node_.https->safety();
  node_.guests.emplace(node_.name());
  if (auto why = node_.guests->open(node_.options))
    return why;
  node_.files.add([this] { node_.guests->look(); });
  reloader_.expect_safety_reloads();
  settings.guests = node_.guests->book();
  node_.http = std::make_unique<http_backend>(
      http_backend::parts{.view = node_.view,
                          .health = node_.health,
                          .live = node_.live,
                          .reload = [this] { return reloader_.reload(); },
                          .activity = *node_.activity,
                          .others = *node_.others,
                          .storage = node_.storage,
                          .events = node_.events,
                          .metrics = node_.metrics,
                          .system = *node_.system},
      settings);
  auto port = node_.http->server().start();
  if (!port)
    return {errc::address_in_use, port.error().detail, port.error().hint};
  return {};
}

// A single node that has grown, and has lost its directory, would found a
// second cluster. The members of the first dial its address at least once a
// second.
failure node::impl::listen_for_members() {
  constexpr std::chrono::milliseconds patience{1300};
  auto& options = node_.options;
  if (node_.identity.node || !node_.identity.founding.empty()
      || !options.join.empty() || options.listen.ends_with(":0"))
    return {};
  std::unique_lock guard{node_.mutex};
  auto& member = node_.early_caller;
  if (!node_.changed.wait_for(guard, patience, [&] { return !!member; }))
    return {};
  return {errc::foreign_node,
          "node '" + for_people(member->name)
              + "' knows this address as a member of its cluster, but the data "
                "directory "
              + node_.data + " is empty",
          "start with the member's directory, or add --join "
              + for_people(member->address)
              + "; for a new cluster, listen on another address"};
}

failure node::impl::enter_cluster() {
  if (node_.http)
    node_.links->set_http_address(node_.http->url());
  if (auto why = listen_for_members())
    return why;
  return node_.entry->enter();
}

failure node::impl::open_core() {
  auto who = node_.identity.copy();
  std::unique_ptr<disk::raft_store> store;
  node_recovered disk;
  if (auto why = recover_map_log(node_, store, disk))
    return why;
  auto& admitted = node_.entry->admitted();
  auto states = disk::partition_state_files::open(*node_.directory);
  if (!states)
    return from_disk(states.error());
  auto events = disk::event_log::open(*node_.directory, who, true);
  if (!events)
    return from_disk(events.error());

  node_config config;
  config.self = node_.identity.node;
  config.started = node_.identity.self;
  config.boot_id = node_.boot_id;
  config.seed = node_.boot_id ^ node_.identity.node.value;
  config.name = node_.name();
  config.address = node_.address;
  config.http_address = node_.http ? node_.http->address() : "";
  config.roles = node_.options.roles;
  config.labels = labels_of(node_.options);
  config.reserved = node_.options.reserved;
  config.weight = node_.options.weight;
  config.release = node_.options.release;
  config.version = version();
  config.keeps_disk = !node_.temporary;
  config.time_ms = wall_ms();
  config.last_time_ms = time_note::load(node_.data);
  config.settings = node_.live.now().settings; // perhaps read again meanwhile
  config.strategies = node_.strategies;

  if (!node_.temporary)
    node_.identity_path = node_.data + "/identity";
  node_.files.add([this] { node_.health.memory.refresh(); });
  if (config.settings.crash_reports)
    node_.crashes.emplace(*node_.actors, node_.data, config.self,
                          config.started);
  node_.disk = std::make_unique<disk_writer>(
      std::move(store), std::move(*states), std::move(*events),
      node_.options.settings.keep_tail,
      disk_writer::callbacks{
          [this](disk_done done) { node_.actors->tell(std::move(done)); },
          [this](const failure& why) { node_.stop_process(why); },
          [this](const disk::refusal& why) {
            if (why.code == disk::errc::no_space)
              logger().warn("{}: cannot save a snapshot of the map, so its log "
                            "keeps growing: {}",
                            node_.name(), why.what);
            node_.actors->post(
                [](coordinator_actor& c) { c.core().snapshot_failed(); });
          },
          [this](log_index at, const disk::refusal& why) {
            if (why.code == disk::errc::no_space)
              logger().warn(
                  "{}: no disk space for the leader's snapshot of the map: {}",
                  node_.name(), why.what);
            node_.actors->post([at](coordinator_actor& c) {
              c.core().snapshot_refused(boot_now(), at);
            });
          },
          [this] { node_.health.check_disk_space(true); },
          [this](const std::string& region, partition_id p,
                 const disk::refusal& why) {
            logger().error("{}: the saved state of region '{}', partition {}, "
                           "cannot be read: {}",
                           node_.name(), for_people(region), p, why.what);
          },
          [this](boot_time took) { log_writes_.observe(in_seconds(took)); },
          [this](boot_time took, std::size_t bytes) {
            event_writes_.observe(in_seconds(took));
            event_bytes_.inc(bytes);
          },
          [this](bool log_starved) {
            node_.check_directory();
            node_.health.check_disk_space(log_starved);
          }},
      raft_log_mirror{{disk.log.snapshot, disk.snapshot}, disk.log.log});
  if (auto why = node_.store.start(node_.disk->logged(), node_.data))
    return why;
  node_.health.damage.start(node_.name(), node_.data, *node_.disk,
                            {node_.mirror, *node_.directory, who},
                            config.settings.files_checked_every);
  link::identity self;
  self.cluster = bytes_as<link::bytes16>(node_.identity.cluster);
  self.uuid = bytes_as<link::bytes16>(node_.identity.node_uuid);
  std::vector<link::peer_address> first;
  if (admitted)
    for (auto& m : admitted->members)
      first.push_back({m.node, {}, m.address});
  node_.actors->start(
      {observer_, *node_.disk, *node_.links, {boot_now, wall_ms}},
      std::move(config), std::move(disk), self, first);
  node_.storage.start({*node_.actors, node_.disk->logged(), *node_.links});
  node_.files.add([this] { node_.storage.tick(); });
  node_.saved_time.emplace(node_.data, node_.actors->plane());
  node_.actors->post([](auto&) {
    name_thread("troupe.control");
    run_soon(5);
  });
  if (admitted)
    node_.actors->post([all = admitted->members](coordinator_actor& c) {
      for (auto& m : all)
        c.is_member(m.node, to_text(m.uuid.bytes), m.address);
      c.relink();
    });
  std::lock_guard guard{regions_mutex_};
  for (auto& [name, region] : regions_) {
    region.state.lacks_directory = lacks_directory();
    node_.actors->host(region);
  }
  return {};
}

void node::impl::tell_of_waiting(boot_time so_far) {
  std::vector<std::string> voters;
  for (auto id : node_.mirror.state().members.voters)
    voters.push_back(node_.mirror.name_of(id));
  logger().warn("{}: waiting for its cluster for {}: it needs a majority of "
                "the voters, last known to be {}; {}",
                node_.name(), seconds_of(so_far), list_of(voters, "unknown"),
                node_.entry->way_out(node_.data));
}

failure node::impl::wait_until_joined() {
  auto began = boot_now();
  complaints said;
  auto over = [&] {
    return node_.mirror.state().joined || node_.broken || node_.stop_asked >= 0;
  };
  for (;;) {
    if (auto why = node_.entry->ask_neighbours(boot_now() - began))
      return why;
    std::unique_lock guard{node_.mutex};
    if (node_.changed.wait_for(guard, std::chrono::seconds{3}, over))
      break;
    guard.unlock();
    reloader_.reload_if_asked();
    if (said.add("", "waits"))
      tell_of_waiting(boot_now() - began);
  }
  std::unique_lock guard{node_.mutex};
  // It asks to be up as soon as it finds a leader, and would then look as if it
  // had crashed. A newcomer is a member already: only once it is up can it
  // leave.
  if (node_.stop_asked != static_cast<int>(stop_kind::now)) {
    auto is_up = [&] { return node_.mirror.state().joined || node_.broken; };
    node_.changed.wait_for(guard, std::chrono::seconds{1}, is_up);
    if (node_.entry->admitted() || node_.mirror.state().leadership.leader)
      node_.changed.wait_for(guard, std::chrono::seconds{4}, is_up);
  }
  if (node_.broken)
    return *node_.broken;
  if (!node_.mirror.state().joined)
    return {errc::stopping, "stopped before it had joined its cluster",
            "restart it when a majority of the voters can run; if it will not "
            "return and 'troupectl nodes' lists it, forget it"};
  node_.entry->is_up();
  return {};
}

} // namespace troupe
