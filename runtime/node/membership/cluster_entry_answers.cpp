// What a node says to those that come into its cluster.
#include <troupe/runtime/node/membership/cluster_entry.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

void cluster_entry::answer(std::string request, introduction_reply reply) {
  if (node_.actors.runs())
    return node_.actors.post([this, request = std::move(request),
                              reply = std::move(reply)](coordinator_actor& c) {
      auto answer = boot::member_answer(request, view(c.core()));
      if (answer.join)
        answer_join(c, *answer.join, reply);
      else
        reply(std::move(answer.bytes));
    });
  std::string bytes;
  {
    std::lock_guard guard{mutex_};
    if (boot_)
      bytes = boot_->answer(request, boot_now());
  }
  reply(std::move(bytes)); // empty too: who waits takes up a place
}

boot::member_view cluster_entry::view(const node_core& core) const {
  boot::member_view out;
  auto id = [](const std::string& bytes) {
    boot::uuid out;
    std::copy_n(bytes.begin(), std::min<std::size_t>(bytes.size(), 16),
                out.bytes.begin());
    return out;
  };
  auto& self = node_.self;
  out.cluster = {bytes_as<decltype(boot::cluster_id::bytes)>(self.cluster)};
  out.own = introduction();
  out.can_forward_joins = static_cast<bool>(core.leadership().leader);
  for (auto& [node, record] : core.map().nodes()) {
    if (record.liveness == liveness::removed)
      out.removed.push_back(id(record.uuid));
    else
      out.members.push_back(
          {node, id(record.uuid), record.name, record.address});
  }
  return out;
}

// The leader gives the newcomer its id; this node passes question and answer
// on.
void cluster_entry::answer_join(coordinator_actor& self,
                                const boot::join_request& request,
                                introduction_reply reply) {
  auto uuid = request.who.uuid;
  proto::CommandRequest what;
  auto& admit = *what.mutable_map()->mutable_admit_node();
  admit.set_uuid(std::string{uuid.bytes.begin(), uuid.bytes.end()});
  admit.set_name(request.who.name);
  admit.set_address(request.who.address);
  for (auto& role : request.roles)
    admit.add_roles(role);
  to_proto(request.labels, *admit.mutable_labels());
  admit.set_weight(request.weight);
  // Who lost its disk may be back before its last process is known to be gone.
  auto* named = self.core().map().node(request.who.name);
  bool replaces = named && named->address == request.who.address;
  self.command(std::move(what), [this, &self, uuid, replaces,
                                 reply = std::move(reply)](
                                    const proto::CommandReply& r) {
    auto text = r.detail() + (r.hint().empty() ? "" : "; " + r.hint());
    boot::join_outcome out =
        boot::join_retry{std::chrono::milliseconds{500}, text};
    auto code = static_cast<errc>(r.code());
    if (code == errc::none) {
      auto now = view(self.core());
      out = boot::admitted{now.cluster, node_id{r.node()},
                           incarnation{r.incarnation()},
                           self.core().leadership().term, now.members};
    } else if (code == errc::conflict && replaces) {
      out = boot::join_retry{std::chrono::milliseconds{500},
                             r.detail() + ", until that node is declared down"};
    } else if (code == errc::conflict) {
      out = boot::refusal{boot::refusal_code::name_in_use, text};
    } else if (code == errc::foreign_node) {
      out = boot::refusal{boot::refusal_code::removed_member, text};
    }
    reply(boot::join_answer(uuid, out));
  });
}

} // namespace troupe
