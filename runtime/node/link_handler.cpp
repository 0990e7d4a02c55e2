#include <troupe/runtime/node/link_handler.hpp>

#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/cluster/upgrade/old_nodes.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

namespace {

// A warning is for what somebody has to mend. Who was replaced, or is down, has
// an address that may be another's by now; the map has it, and says so.
spdlog::level::level_enum level_of(const link::refused_link& what,
                                   const std::optional<node_record>& peer,
                                   bool starting) {
  using link::refusal_code;
  using namespace spdlog::level;
  bool up = !peer || peer->liveness == liveness::up;
  switch (what.what.code) {
  case refusal_code::own_address:
  case refusal_code::wrong_node:
    return what.dialled && peer && up && !starting ? warn : debug;
  case refusal_code::unreachable:
  case refusal_code::timed_out:
    return !up ? debug : starting || !peer ? info : warn;
  default:
    return warn;
  }
}

std::string words_of(const link::refused_link& what, const std::string& peer,
                     bool to_mend) {
  auto& text = what.what.text;
  if (!what.peer)
    return text;
  if (!what.dialled)
    return "refused a link from " + what.address + ": " + text;
  bool gone = what.what.code == link::refusal_code::unreachable;
  return "no link to " + peer + ": " + text
         + (gone && to_mend ? "; restart it, or forget it if it will not return"
                            : "");
}

} // namespace

job_batch& link_handler::arrivals() {
  return node_.arrivals[link::loop_number()];
}

void link_handler::on_frame(node_id peer, link::lane, std::uint8_t kind,
                            std::string_view payload) {
  auto what = static_cast<frame_kind>(kind);
  if (what == frame_kind::inquiry || what == frame_kind::findings)
    node_.others->receive(peer, what, payload);
  else if (what == frame_kind::storage_request
           || what == frame_kind::storage_reply)
    node_.storage.receive(peer, what, payload);
  else
    node_.actors->on_frame(peer, kind, payload, &arrivals());
}

link::deferred_work* link_handler::on_pause() {
  // The thread is this node's, and ends before its system.
  static thread_local const hooked_thread hooks{*node_.system};
  return arrivals().take();
}

void link_handler::on_disconnected(node_id peer, link::close_reason why) {
  arrivals().flush();
  node_.mirror.set_path(peer, std::nullopt);
  node_.link_gauges->clear_detour(peer);
  node_.others->disconnected(peer);
  node_.storage.disconnected(peer);
  auto name = node_.mirror.name_of(peer);
  if (why == link::close_reason::silent)
    logger().info(
        "{}: nothing received from {}: closing the connection and reconnecting",
        node_.name(), name);
  else
    logger().debug("{}: link to {} closed: {}", node_.name(), name,
                   to_string(why));
  node_.actors->on_disconnected(peer);
}

void link_handler::on_path(node_id peer, node_id via) {
  auto& map = node_.mirror;
  map.set_path(peer, via);
  if (!via)
    return;
  node_.link_gauges->set_detour(peer, map.name_of(peer), map.name_of(via));
  logger().info("{}: the link to {} takes a detour through {}", node_.name(),
                map.name_of(peer), map.name_of(via));
}

void link_handler::on_connected(const link::identity& peer) {
  node_.actors->on_connected(peer);
  node_.others->connected(peer.node);
}

void link_handler::on_session_ended(const link::session_end& end) {
  node_.actors->on_session_ended(end);
  node_.storage.disconnected(end.peer);
}

// Nodes of earlier releases are peers only in a rolling upgrade.
// [INV-UPGRADE-2]
std::optional<link::refusal> link_handler::on_hello(const link::hello& from) {
  if (from.protocol.max == link::protocol_oldest
      && (node_.refuses_earlier_releases
          || node_.mirror.state().level > map_level_oldest))
    return link::refusal{
        link::refusal_code::owner,
        "'" + from.from.name
            + "' runs an earlier release of troupe, which can take part only "
              "at map level 16: above it, start the new one there; below it, "
            + std::string{upgrade::stop_all_nodes},
        static_cast<std::uint32_t>(errc::conflict)};
  auto known = node_.mirror.node(from.from.node);
  return refuse_stranger(from.from, known ? &*known : nullptr, from.up);
}

bool link_handler::runs(const link::identity& who) {
  auto known = node_.mirror.node(who.node);
  return known && known->liveness == liveness::up
         && known->incarnation == who.incarnation && known->boot_id == who.boot;
}

void link_handler::on_refused(const link::refused_link& what) {
  auto level = level_of(what, node_.mirror.node(what.peer),
                        node_.phase == node_phase::starting);
  logger().log(level, "{}: {}", node_.name(),
               words_of(what, node_.mirror.name_of(what.peer),
                        level == spdlog::level::warn));
  // Nobody would ever tell this process by the map: it is not linked any more.
  // As long as it has a lease it is, and who refuses it is wrong.
  using link::refusal_code;
  auto code = what.what.code;
  if (code == refusal_code::cluster && !what.dialled)
    node_.health.seen_on_link<health::foreign_cluster>();
  if (code == refusal_code::same_incarnation)
    node_.health.seen_on_link<health::duplicate_node>();
  bool serves = node_.phase == node_phase::started
                && boot_now() < node_.mirror.state().lease_end;
  if (what.by_peer
      && ((code == refusal_code::stale_incarnation && !serves)
          || (code == refusal_code::same_incarnation
              && node_.phase == node_phase::starting)))
    node_.stop_process(
        {errc::foreign_node,
         "another process was started as this node: " + what.what.text,
         "stop one of the two; a copied data directory must not be "
         "started"});
  if (!what.by_peer || code != refusal_code::owner)
    return;
  // A newcomer is refused until the map is there, which does not take so long.
  constexpr boot_time patience = std::chrono::seconds{30};
  if (node_.phase != node_phase::starting || refused_since_ == boot_time{0})
    refused_since_ = boot_now();
  if (static_cast<errc>(what.what.owner_code) == errc::foreign_node)
    node_.give_up(
        {errc::foreign_node,
         "this node is no longer a member: " + what.what.text,
         "start with an empty data directory to join as a new node, and keep "
         "the old directory until troupectl health reports no problems"});
  else if (boot_now() - refused_since_ > patience)
    node_.give_up({errc::foreign_node,
                   "this node was not admitted: " + what.what.text,
                   "check in 'troupectl nodes' whether it is a member"});
}

void link_handler::on_early_hello(const link::identity& peer) {
  std::lock_guard guard{node_.mutex};
  node_.early_caller = peer;
  node_.changed.notify_all();
}

void link_handler::on_restored(const link::identity& peer) {
  logger().info("{}: the link to {} is back", node_.name(), peer.name);
}

void link_handler::on_malformed(std::string_view remote,
                                link::malformed_reason why) {
  using link::malformed_reason;
  if (why == malformed_reason::sum)
    node_.health.seen_on_link<health::network_corruption>();
  auto& where = node_.options.http_advertise.empty()
                    ? node_.options.http
                    : node_.options.http_advertise;
  const char* mistaken = why == malformed_reason::http  ? "HTTP"
                         : why == malformed_reason::tls ? "TLS"
                         : why == malformed_reason::ssh ? "SSH"
                                                        : nullptr;
  if (mistaken)
    logger().warn("{}: {} speaks {} to {}, the port for links between nodes{}",
                  node_.name(), remote, mistaken, node_.address,
                  where.empty() ? "" : "; HTTP is at " + where);
  else if (why == malformed_reason::sum)
    logger().warn("{}: {}", node_.name(), link::words_for_damage(remote));
  else
    logger().warn("{}: closed a connection with {}, which does not speak the "
                  "node protocol (malformed {}); check which program that is",
                  node_.name(), remote, to_string(why));
}

void link_handler::on_introduction(std::string request, std::string,
                                   introduction_reply reply) {
  node_.entry->answer(std::move(request), std::move(reply));
}

} // namespace troupe
