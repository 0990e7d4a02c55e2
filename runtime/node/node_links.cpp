// What the links bring to a node, and whom they let in.
#include <algorithm>

#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/problems.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>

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

void node::impl::on_frame(node_id peer, link::lane, std::uint8_t kind,
                          std::string_view payload) {
  auto what = static_cast<frame_kind>(kind);
  if (what == frame_kind::inquiry || what == frame_kind::findings)
    inquiries_->receive(peer, what, payload);
  else if (what == frame_kind::storage_request
           || what == frame_kind::storage_reply)
    storage_.receive(peer, what, payload);
  else
    member_->on_frame(peer, kind, payload, &*arrivals_);
}

link::deferred_work* node::impl::on_pause() {
  // The thread is this node's, and ends before its system.
  static thread_local const hooked_thread hooks{*system_};
  return arrivals_->take();
}

void node::impl::on_disconnected(node_id peer, link::close_reason why) {
  arrivals_->flush();
  mirror_.linked(peer, false);
  inquiries_->disconnected(peer);
  storage_.disconnected(peer);
  auto name = mirror_.name_of(peer);
  if (why == link::close_reason::silent)
    logger().info(
        "{}: nothing received from {}: closing the connection and reconnecting",
        identity_.name, name);
  else
    logger().debug("{}: link to {} closed: {}", identity_.name, name,
                   to_string(why));
  member_->on_disconnected(peer);
}

void node::impl::on_connected(const link::identity& peer) {
  member_->on_connected(peer);
  mirror_.linked(peer.node, true);
  inquiries_->connected(peer.node);
}

void node::impl::on_session_ended(const link::session_end& end) {
  member_->on_session_ended(end);
  storage_.disconnected(end.peer);
}

std::optional<link::refusal> node::impl::on_hello(const link::hello& from) {
  if (from.protocol.max < protocol_of_level_2 && mirror_.state().level >= 2)
    return link::refusal{link::refusal_code::owner,
                         "'" + from.from.name
                             + "' runs a release of troupe that cannot read "
                               "this cluster's map: start the newer one",
                         static_cast<std::uint32_t>(errc::conflict)};
  auto known = mirror_.node(from.from.node);
  auto refused = refuse_stranger(from.from, known ? &*known : nullptr, from.up);
  if (!refused)
    inquiries_->greeted(from.from.node, from.protocol.max);
  return refused;
}

bool node::impl::runs(const link::identity& who) {
  auto known = mirror_.node(who.node);
  return known && known->liveness == liveness::up
         && known->incarnation == who.incarnation && known->boot_id == who.boot;
}

void node::impl::on_refused(const link::refused_link& what) {
  auto level =
      level_of(what, mirror_.node(what.peer), phase_ == phase::starting);
  logger().log(
      level, "{}: {}", identity_.name,
      words_of(what, mirror_.name_of(what.peer), level == spdlog::level::warn));
  // Nobody would ever tell this process by the map: it is not linked any more.
  // As long as it has a lease it is, and who refuses it is wrong.
  using link::refusal_code;
  auto code = what.what.code;
  if (code == refusal_code::cluster && !what.dialled)
    health_.foreign_node_seen = boot_now();
  if (code == refusal_code::same_incarnation)
    health_.duplicate_node_seen = boot_now();
  bool serves =
      phase_ == phase::started && boot_now() < mirror_.state().lease_end;
  if (what.by_peer
      && ((code == refusal_code::stale_incarnation && !serves)
          || (code == refusal_code::same_incarnation
              && phase_ == phase::starting)))
    stop_process({errc::foreign_node,
                  "another process was started as this node: " + what.what.text,
                  "stop one of the two; a copied data directory must not be "
                  "started"});
  if (!what.by_peer || code != refusal_code::owner)
    return;
  // A newcomer is refused until the map is there, which does not take so long.
  constexpr boot_time patience = std::chrono::seconds{30};
  if (phase_ != phase::starting || refused_since_ == boot_time{0})
    refused_since_ = boot_now();
  if (static_cast<errc>(what.what.owner_code) == errc::foreign_node)
    give_up(
        {errc::foreign_node,
         "this node is no longer a member: " + what.what.text,
         "start with an empty data directory to join as a new node, and keep "
         "the old directory until troupectl health reports no problems"});
  else if (boot_now() - refused_since_ > patience)
    give_up({errc::foreign_node,
             "this node was not admitted: " + what.what.text,
             "check in 'troupectl nodes' whether it is a member"});
}

void node::impl::on_restored(const link::identity& peer) {
  logger().info("{}: the link to {} is back", identity_.name, peer.name);
}

void node::impl::on_malformed(std::string_view remote,
                              link::malformed_reason why) {
  using link::malformed_reason;
  if (why == malformed_reason::sum)
    health_.corrupt_frame_seen = boot_now();
  auto& where =
      options_.http_advertise.empty() ? options_.http : options_.http_advertise;
  const char* mistaken = why == malformed_reason::http  ? "HTTP"
                         : why == malformed_reason::tls ? "TLS"
                         : why == malformed_reason::ssh ? "SSH"
                                                        : nullptr;
  if (mistaken)
    logger().warn("{}: {} speaks {} to {}, the port for links between nodes{}",
                  identity_.name, remote, mistaken, address_,
                  where.empty() ? "" : "; HTTP is at " + where);
  else if (why == malformed_reason::sum)
    logger().warn("{}: {}", identity_.name, link::words_for_damage(remote));
  else
    logger().warn("{}: closed a connection with {}, which does not speak the "
                  "node protocol (malformed {}); check which program that is",
                  identity_.name, remote, to_string(why));
}

void node::impl::on_introduction(std::string request, std::string,
                                 introduction_reply reply) {
  entry_->answer(std::move(request), std::move(reply));
}

void node::impl::open_storage_service() {
  storage_.start({*member_, disk_->logged(), *links_});
  files_.add([this] { storage_.tick(); });
}

void node::impl::open_inquiries() {
  constexpr std::size_t told_max = 20;
  activity_.emplace(member_->plane().regions(), health_.memory, data_);
  inquiries_.emplace(
      [this] {
        return http::gravest_of(health_.own_problems(), told_max,
                                identity_.name);
      },
      [this](node_id to, frame_kind kind, std::string_view bytes) {
        std::array parts{bytes};
        links_->send(to, {link::frame_class::control,
                          static_cast<std::uint8_t>(kind),
                          {},
                          parts});
      },
      [this](auto& query) { return activity_->read(query); });
}

} // namespace troupe
