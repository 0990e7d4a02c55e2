#include <troupe/runtime/group/engine.hpp>

#include <utility>

#include <troupe/proto/group.pb.h>
#include <troupe/runtime/link/context.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

// What comes from the network.
namespace troupe::raft {

namespace {

enum class hello_refusal : std::uint32_t { removed = 1, other_directory = 2 };

link::refusal no(hello_refusal why, std::string text) {
  return {link::refusal_code::owner, std::move(text),
          static_cast<std::uint32_t>(why)};
}

} // namespace

static void add_member(proto::GroupJoined& to, const member_row& row,
                       const std::string& address) {
  auto& out = *to.add_members();
  out.set_id(row.id.value);
  out.set_address(address);
  out.set_uuid(row.uuid);
}

void engine::ask_for_missing_members() {
  for (auto& address : addresses_.to_ask(core_->members(), boot_now())) {
    if (address == address_)
      continue;
    proto::GroupJoin question;
    question.set_asks(true);
    question.set_group(group_bytes());
    links_->introduce(address, question.SerializeAsString(),
                      std::chrono::seconds{5}, [this](const auto& result) {
                        if (auto* answer = std::get_if<std::string>(&result))
                          on_members_reported(*answer);
                      });
  }
}

void engine::on_members_reported(const std::string& answer) {
  proto::GroupJoined said;
  if (!at_work_ || !said.ParseFromString(answer))
    return;
  for (auto& x : said.members())
    addresses_.reported(core_->members(),
                        {member_id{x.id()}, x.address(), x.uuid()});
  publish();
  set_peers();
}

void engine::on_frame(node_id peer, link::lane, std::uint8_t kind,
                      std::string_view payload) {
  if (!at_work_)
    return;
  core_->receive(boot_now(), peer, static_cast<group_frame>(kind), payload);
}

void engine::on_connected(const link::identity& peer) {
  post([this, peer](group_core& core, boot_time) {
    core.met(peer.node, to_bytes(peer.uuid));
    addresses_.linked(peer.node, peer.address);
    if (auto next = next_starts_.find(peer.node); next != next_starts_.end())
      next->second =
          std::max(next->second, peer.incarnation); // or its address is ignored
    publish();
    set_peers();
  });
}

void engine::on_disconnected(node_id peer, link::close_reason) {
  post([this, peer](group_core& core, boot_time) {
    core.unreachable(peer);
    addresses_.unlinked(peer);
  });
}

void engine::on_session_ended(const link::session_end& end) {
  post([peer = end.peer](group_core& core, boot_time) {
    core.session_ended(peer);
  });
  // Its next start may not know of this member, and so not dial it.
  if (end.reason == link::end_reason::goodbye)
    post([this, peer = end.peer, gone = end.incarnation](group_core&,
                                                         boot_time) {
      next_starts_[peer] = incarnation{gone.value + 1};
      set_peers();
    });
}

std::optional<link::refusal> engine::on_hello(const link::hello& from) {
  std::lock_guard guard{view_mutex_};
  auto id = from.from.node;
  auto number = std::to_string(id.value);
  if (roster_.is_removed(id))
    return no(hello_refusal::removed,
              "member " + number + " was removed from the group");
  auto* row = roster_.find(id);
  if (row != nullptr && !row->uuid.empty()
      && row->uuid != to_bytes(from.from.uuid))
    return no(hello_refusal::other_directory,
              "member " + number
                  + " had another data directory; it might vote twice: remove "
                    "it, and let it join as a new member");
  // A group's id is made of its founders' addresses.
  if (row == nullptr && view_.leader.here && roster_.has_had_only(self_))
    links_->post([this, number] {
      end_by_itself(
          {group_code::disk,
           "member " + number
               + " belongs to a group that was bootstrapped at this address "
                 "before, and "
               + options_.data
               + " has no record of it: remove this member there, and let it "
                 "join with an empty directory; or stop that group"});
    });
  return std::nullopt; // one that is not known here may be newer than we know
}

void engine::on_refused(const link::refused_link& what) {
  using link::refusal_code;
  auto code = what.what.code;
  if (code == refusal_code::cluster)
    warn(what.dialled
             ? what.address
                   + " belongs to another group: initial members need the same "
                     "list of members, and later members must join"
             : "refused a link from another group: " + what.what.text);
  else if (code != refusal_code::unreachable && code != refusal_code::timed_out
           && !link::is_passing(code))
    warn((what.dialled ? "no link to " + what.address : "refused a link") + ": "
         + what.what.text);
  if (!what.by_peer)
    return;
  // While it has a leader, who refuses it has met a copy of it.
  if ((code == refusal_code::stale_incarnation
       || code == refusal_code::same_incarnation)
      && !view().leader.leader)
    return end_by_itself(
        {group_code::disk, what.what.text + "; if " + options_.data
                               + " is a copy, remove the member, and let it "
                                 "rejoin with an empty directory"});
  if (code != refusal_code::owner)
    return;
  auto why = static_cast<hello_refusal>(what.what.owner_code);
  if (why == hello_refusal::removed || why == hello_refusal::other_directory)
    end_by_itself({group_code::removed, what.what.text});
}

void engine::on_malformed(std::string_view remote, link::malformed_reason why) {
  if (why == link::malformed_reason::sum)
    warn(link::words_for_damage(remote));
}

void engine::on_introduction(std::string request, std::string,
                             introduction_reply reply) {
  auto answer = [reply](const proto::GroupJoined& x) {
    reply(x.SerializeAsString());
  };
  proto::GroupJoined out;
  proto::GroupJoin in;
  bool read = in.ParseFromString(request);
  if (read && in.asks()) {
    if (at_work_ && core_->leadership().term > term{1})
      out.set_group(group_bytes());
    if (at_work_ && in.group() == group_bytes())
      for (auto& row : core_->members().rows())
        if (addresses_.is_linked(row.id))
          add_member(out, row, addresses_.address_of(row));
    return answer(out);
  }
  if (!read || !flaw_of_address(in.address()).empty() || in.uuid().empty()) {
    out.set_error("this is not a request to join a group");
    return answer(out);
  }
  {
    std::lock_guard guard{mutex_};
    if (!running_) {
      out.set_error("the member is not ready; try again");
      return answer(out);
    }
  }
  if (!in.group().empty() && in.group() != group_bytes()) {
    out.set_group(group_bytes());
    return answer(out);
  }
  proto::GroupMemberCommand what;
  what.mutable_add()->set_address(
      addresses_.listed_as(core_->members(), in.address()));
  what.mutable_add()->set_uuid(in.uuid());
  what.mutable_add()->set_votes(in.votes());
  post([this, what, answer](group_core& core, boot_time now) {
    wishes_[core.wish(now, what, false)] = [this, answer](group_code why,
                                                          member_id id) {
      proto::GroupJoined out;
      if (why != group_code::none) {
        out.set_error(refusal{why, {}}.text());
        return answer(out);
      }
      out.set_group(group_bytes());
      out.set_id(id.value);
      for (auto& row : core_->members().rows())
        add_member(out, row, addresses_.address_of(row));
      answer(out);
    };
  });
}

} // namespace troupe::raft
