#include <troupe/runtime/link/context.hpp>

#include <troupe/cluster/link/hello_codec.hpp>

namespace troupe::link {

namespace {

// Who dials us has another port each time.
std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

std::string dialled(node_id peer) {
  return "to node " + std::to_string(peer.value);
}

} // namespace

void context::malformed(const connection& from, malformed_reason why,
                        const std::string& name) {
  count(why);
  if (told.add(name + host_of(from.remote()), to_string(why)))
    handler.on_malformed(
        name.empty() ? from.remote() : name + " (" + from.remote() + ")", why);
}

void context::refused(const refused_link& what) {
  auto whom = what.dialled ? dialled(what.peer)
                           : "from node " + std::to_string(what.peer.value);
  if (told.add(whom, (what.by_peer ? "it says: " : "") + what.what.text))
    handler.on_refused(what);
}

void context::linked(const identity& peer, node_id via) {
  handler.on_path(peer.node, via);
  handler.on_connected(peer);
  if (told.settle(dialled(peer.node)))
    handler.on_restored(peer);
}

bool is_passing(refusal_code x) {
  switch (x) {
  case refusal_code::stale_hello:
  case refusal_code::superseded:
  case refusal_code::session_over:
  case refusal_code::not_ready:
  case refusal_code::overloaded:
  case refusal_code::stopped:
    return true;
  default:
    return false;
  }
}

void refuse(context& in, connection& to, const refusal& why) {
  auto* self = in.self.load();
  std::string frame;
  append_frame(
      frame, piece_type::refused,
      encode(sent_refusal{why, self ? self->incarnation : incarnation{}}));
  to.finish(std::move(frame));
}

} // namespace troupe::link
