#include <troupe/runtime/link/introduction.hpp>
#include <troupe/runtime/link/peer_link.hpp>
#include <troupe/runtime/link/relay.hpp>

#include <utility>

// How a link ends: what is there is flushed, then a goodbye says what was
// taken.
namespace troupe::link {

void peer_link::begin_stop(std::function<void()> done, bool in_order) {
  {
    std::lock_guard guard{mutex_};
    closing_ = in_order ? closing::flushing : closing::said;
  }
  gone_function_ = std::move(done);
  stop_renewal();
  if (direct_check_)
    direct_check_->finish(refusal{refusal_code::stopped, {}});
  if (!in_order)
    return leave();
  if (connection_)
    connection_->end_sharing();
  stage_ = stage::flushing;
  settle();
  check_flushed();
}

// The goodbyes of detoured links need this one.
void peer_link::check_flushed() {
  if (stage_ != stage::flushing || relay_.has_tunnel_through(peer_))
    return;
  {
    std::lock_guard guard{mutex_};
    bool idle = (!out_.is_open() || out_.idle()) && direct_batch_.empty();
    // What a peer has for us comes back to it with the goodbye only, so that is
    // worth a new connection.
    bool returns = !session_.live() && in_reach_ && wanted_ && out_.is_open();
    if (!idle || returns)
      return;
    closing_ = closing::said;
  }
  if (session_.live())
    say_goodbye();
  else
    leave();
}

// There is nobody to say goodbye to.
void peer_link::give_up() {
  in_reach_ = false;
  check_flushed();
}

void peer_link::say_goodbye() {
  stage_ = stage::leaving;
  std::string frame(header_bytes, '\0');
  write_header({.type = piece_type::goodbye,
                .flags = flag_first,
                .number = inbox_.received()},
               frame.data());
  connection_->finish(connection_->has_sums() ? block_of(frame) : frame);
}

// What the peer has not acknowledged by now it may never get: a goodbye would
// say that it has.
void peer_link::end_flush() {
  relay_.close_tunnels_through(peer_);
  flush();
  if (stage_ == stage::flushing)
    leave();
}

void peer_link::end_stop() {
  if (stage_ != stage::gone)
    leave();
}

void peer_link::leave() {
  stage_ = stage::gone;
  stop_dial();
  disconnect(close_reason::stopped);
  {
    std::lock_guard guard{mutex_};
    closing_ = closing::said;
    end_session(end_reason::stopped);
  }
  settle();
  if (auto done = std::exchange(gone_function_, nullptr))
    done();
}

} // namespace troupe::link
