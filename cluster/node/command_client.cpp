#include <troupe/cluster/node/command_client.hpp>

namespace troupe {

constexpr boot_time command_timeout = std::chrono::seconds{10};

// It changes nothing, so any leader may be asked, and asked again.
static bool only_shows(const proto::CommandRequest& x) {
  return x.has_load() || (x.has_plan() && !x.plan().apply());
}

std::uint64_t command_client::ask(boot_time now,
                                  proto::CommandRequest request) {
  auto id = next_command_++;
  request.set_id(id);
  commands_[id] = {std::move(request), now + command_timeout, {}, false};
  return id;
}

// Sends what has not been sent to the present leader. What an earlier leader
// got may have happened: it is not said twice, unless that is harmless.
void command_client::send_commands(boot_time now) {
  if (!node_.leader())
    return;
  bool here = node_.leader() == node_.self();
  if (here && !node_.leadership.caught_up)
    return;
  for (auto& [id, one] : commands_) {
    if (one.sent_to)
      continue;
    one.sent_to = node_.leader();
    if (here)
      leader_.take_command(now, {node_.self(), id}, one.request);
    else
      node_.send(node_.leader(), frame_kind::command, one.request);
  }
}

void command_client::expire_commands(boot_time now) {
  std::vector<proto::CommandReply> over;
  for (auto& [id, one] : commands_) {
    bool shows = only_shows(one.request);
    bool leader_gone = one.sent_to && one.sent_to != node_.leader();
    if (shows && leader_gone)
      one.sent_to = {};
    bool waits = shows || one.own || !leader_gone;
    auto end = shows ? std::min(one.deadline, node_.lease.end()) : one.deadline;
    // A later leader may come with nodes that the asker took for lost.
    if (!node_.leader() && !one.own && is_grave(one.request))
      end = std::min(end, unled_since_ + 3 * node_.settings().election_max);
    if (waits && now < end)
      continue;
    auto& reply = over.emplace_back();
    reply.set_id(id);
    if (shows) {
      reply.set_waiting_for("a quorum");
    } else if (one.sent_to) {
      reply.set_code(static_cast<std::uint32_t>(errc::outcome_unknown));
      reply.set_detail(leader_gone ? "the leader was lost before it answered"
                                   : "the leader has not responded");
      reply.set_hint(may_still_hold);
    } else {
      reply.set_code(static_cast<std::uint32_t>(errc::no_quorum));
      reply.set_detail("no leader was elected in time");
      reply.set_hint(
          "start the unreachable voters: troupectl health names them");
    }
  }
  for (auto& reply : over)
    finish(reply);
}

std::optional<proto::MapCommand>
command_client::finish(const proto::CommandReply& reply) {
  auto i = commands_.find(reply.id());
  if (static_cast<errc>(reply.code()) == errc::not_leader) {
    i->second.sent_to = {}; // refused before it began: ask the next leader
    return std::nullopt;
  }
  auto one = std::move(commands_.extract(i).mapped());
  if (one.own)
    return one.request.map();
  if (!node_.departure || !node_.departure->answered(reply))
    node_.emit(command_done{reply});
  return std::nullopt;
}

void command_client::session_ended(boot_time now, node_id with) {
  // Commands may be lost with it. Only what changes nothing is asked again; the
  // answer to others comes soon, if at all.
  for (auto& [id, one] : commands_)
    if (one.sent_to == with && only_shows(one.request))
      one.sent_to = {};
    else if (one.sent_to == with && !one.own)
      one.deadline = std::min(one.deadline, now + std::chrono::seconds{1});
}

} // namespace troupe
