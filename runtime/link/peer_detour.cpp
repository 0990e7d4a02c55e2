// How a link leaves a broken path, and returns to the direct one.
#include <troupe/runtime/link/introduction.hpp>
#include <troupe/runtime/link/peer_link.hpp>
#include <troupe/runtime/link/relay.hpp>

namespace troupe::link {

bool peer_link::carries_probes() const {
  return is_member_ && session_.live();
}

void peer_link::ping() {
  if (!session_.live())
    return;
  ping_due_ = true;
  connection_->pump();
}

void peer_link::on_probe_answer(node_id via, std::uint64_t id) {
  paths_.answered(steady_clock::now().time_since_epoch(), via,
                  path_finder::time{id});
}

void peer_link::choose_path(steady_clock::time_point now) {
  using step = path_finder::step;
  std::unique_lock guard{mutex_};
  if (!wanted_ || !is_running() || in_.self.load() == nullptr)
    return;
  auto sent = out_.count().control_frames;
  bool expects_reply = std::exchange(control_frames_seen_, sent) != sent
                       || !out_.idle() || !session_.live();
  guard.unlock();
  auto heard =
      session_.live() ? connection_->heard() : steady_clock::time_point{};
  switch (paths_.tick(now.time_since_epoch(), heard.time_since_epoch(),
                      expects_reply)) {
  case step::probe:
    return relay_.probe(peer_,
                        path_finder::time{now.time_since_epoch()}.count());
  case step::take_detour:
    return renew(paths_.relay());
  case step::check_direct:
    return check_direct();
  case step::take_direct:
    return renew({});
  case step::none:
    return;
  }
}

// The address may lead to another process, or to a proxy with nothing behind
// it.
void peer_link::check_direct() {
  auto request = path_check_for(session_.peer());
  direct_check_ = std::make_shared<introduction>(
      in_, request,
      [this, request](const transport::introduction_result& result) {
        auto* answer = std::get_if<std::string>(&result);
        paths_.checked(steady_clock::now().time_since_epoch(),
                       answer && *answer == request);
        direct_check_.reset();
      });
  std::shared_ptr {
    direct_check_
    } -> start(
        address(), {},
        std::chrono::ceil<std::chrono::milliseconds>(paths_.check_timeout()));
}

} // namespace troupe::link
