#include <troupe/runtime/link/peer_link.hpp>

#include <utility>

#include <troupe/cluster/link/hello_codec.hpp>
#include <troupe/runtime/link/relay.hpp>

// How a link gets its connection: by a hello of the peer, or by dialling.
namespace troupe::link {

// A start ends the session with the one before, but not while that one is
// linked: a process that has ended closes its connection, or is silent. Who is
// heard long after the next one came has not, and that one is a copy.
std::optional<refusal> peer_link::refuse_copy(const hello& x) {
  auto& old = session_.peer();
  if (!session_.live() || x.from.uuid != old.uuid || x.from.boot == old.boot
      || x.from.incarnation <= old.incarnation)
    return std::nullopt;
  if (successor_.boot != x.from.boot)
    successor_ = {x.from.boot, steady_clock::now()};
  if (connection_->heard() - successor_.since < in_.what.silence_timeout)
    return refusal{
        refusal_code::not_ready,
        "the previous process of this node is still connected; try again"};
  return refusal{
      refusal_code::same_incarnation,
      "'" + x.from.name + "' is already running at " + old.address
          + ": this process was started from a copied data directory"};
}

// With the lock held.
void peer_link::forget_starts() {
  end_session(end_reason::new_incarnation);
  known_ = gone_ = incarnation{};
  if (wanted_)
    begin_session();
}

// The same, if that is the next bearer of the id. A session that was begun for
// this very start, and that nobody else has taken up, stays.
void peer_link::forget_other(const identity& x) {
  bool its_own = !session_.met() && known_ == x.incarnation && gone_ < known_;
  if (session_.forget_other(x) && !its_own)
    forget_starts();
}

void peer_link::on_hello(const std::shared_ptr<connection>& from,
                         const hello& x) {
  auto no = [&](const refusal& why) {
    ++in_.refused_here;
    refuse(in_, *from, why);
    if (!is_passing(why.code))
      in_.refused({peer_, from->remote(), why});
  };
  if (stage_ != stage::running && stage_ != stage::flushing)
    return no({refusal_code::stopped, "this node is stopping"});
  follow_session();
  if (auto why = refuse_copy(x))
    return no(*why);
  bool outlived = !session_.live()
                  && x.from.incarnation < session_.peer().incarnation
                  && in_.handler.runs(x.from);
  // Other threads end sessions whenever the lock is free.
  const refusal too_late{refusal_code::stale_hello,
                         "this hello is out of date"};
  std::unique_lock guard{mutex_};
  if (out_.serial() != session_.serial()) {
    guard.unlock();
    return no(too_late);
  }
  if (outlived) {
    session_.forget_peer();
    forget_starts();
  }
  forget_other(x.from);
  auto verdict = session_.judge(x, *in_.self.load(), known_, gone_);
  if (auto* why = std::get_if<refusal>(&verdict)) {
    guard.unlock();
    return no(*why);
  }
  if (closing_ != closing::no && !out_.is_open()) {
    guard.unlock();
    return no({refusal_code::stopped, "this node is stopping"});
  }
  auto& plan = std::get<session::plan>(verdict);
  if (!plan.restart && x.resume.received < out_.acknowledged()) {
    // Said before a connection that is over by now, and brought it more.
    guard.unlock();
    return no(too_late);
  }
  if (plan.restart)
    end_session(*plan.restart);
  known_ = x.from.incarnation;
  if (!out_.is_open())
    begin_session();
  auto judged = out_.serial();
  guard.unlock();
  // The older connection goes first: what it brought is counted by now.
  if (session_.live())
    disconnect(close_reason::replaced);
  follow_session();
  if (session_.serial() != judged)
    return no(too_late);
  stop_dial();
  disconnect(close_reason::replaced);
  session_.accept(x);
  from->set_owner(*this);
  connection_ = from;
  if (!go_live(x))
    return;
  auto& self = *in_.self.load();
  auto chosen = choose_protocol(x.protocol, in_.what.protocol);
  hello answer{{chosen, chosen},
               self,
               peer_,
               session_.claim(x.resume.attempt, inbox_.received()),
               in_.handler.is_up()};
  std::string frame;
  append_frame(frame, piece_type::welcome, encode(answer));
  connection_->send(std::move(frame));
  in_.linked(x.from, from->via());
}

bool peer_link::go_live(const hello& x) {
  std::unique_lock guard{mutex_};
  if (out_.serial() != session_.serial()) {
    guard.unlock();
    disconnect(close_reason::ended);
    settle();
    return false;
  }
  connection_->begin_session();
  if (!out_.connect(x.resume.received, connection_->has_sums())) {
    guard.unlock();
    fail(malformed_reason::handshake);
    return false;
  }
  writing_ = writing::now;
  direct_ = connection_->duplicate();
  greeting_ = socket_copy{};
  guard.unlock();
  inbox_.connect();
  seen_.received = told_ = inbox_.received();
  untold_bytes_ = 0;
  ack_due_ = ping_due_ = false;
  began_ = steady_clock::now();
  in_reach_ = true;
  stop_renewal();
  paths_.connected(began_.time_since_epoch(), connection_->via());
  seen_.plain = !connection_->sealed();
  seen_.live = true;
  ++in_.connections_opened;
  return true;
}

// -- dialling -----------------------------------------------------------------

void peer_link::start_dial() {
  if (in_.self.load() == nullptr)
    return;
  session_.dialling();
  dial_ = std::make_shared<dial>(in_.net);
  dial_->when_reached([this](tcp_socket& x) {
    std::lock_guard guard{mutex_};
    greeting_ = socket_copy{x};
  });
  dialled_ = address();
  dial_->start(dialled_, in_.what.connect_timeout, [this](dial::result x) {
    dial_.reset();
    if (auto* reached = std::get_if<line>(&x))
      return greet(std::move(*reached));
    session_.disconnected();
    forget_greeting();
    report_refusal(std::get<refusal>(x), false);
    retry_with_backoff();
    give_up();
  });
}

void peer_link::stop_dial() {
  if (auto x = std::exchange(dial_, nullptr)) {
    x->cancel();
    session_.disconnected();
    forget_greeting();
  }
  if (std::exchange(retry_waits_, false))
    retry_timer_.cancel();
}

void peer_link::forget_greeting() {
  std::lock_guard guard{mutex_};
  greeting_ = socket_copy{};
}

void peer_link::retry_with_backoff() {
  retry(backoff_.draw(in_.engine));
}

void peer_link::retry(std::chrono::milliseconds pause) {
  retry_waits_ = true;
  retry_timer_.expires_after(pause);
  retry_timer_.async_wait([this](error_code e) {
    if (e || !retry_waits_)
      return;
    retry_waits_ = false;
    settle();
  });
}

void peer_link::greet(line reached) {
  owner& self = *this;
  connection_ = std::make_shared<connection>(std::move(reached), in_, self);
  {
    std::lock_guard guard{mutex_};
    greeting_ = connection_->duplicate();
  }
  began_ = steady_clock::now();
  auto attempt = in_.next_serial();
  session_.greeting(attempt);
  hello x{in_.what.protocol, *in_.self.load(), peer_,
          session_.claim(attempt, inbox_.received()), in_.handler.is_up()};
  std::string frame;
  append_frame(frame, piece_type::hello, encode(x));
  connection_->send(std::move(frame));
  connection_->start();
}

// The new connection is encrypted while the old one still carries frames: what
// is left for the change is a round trip.
void peer_link::renew(node_id via) {
  stop_renewal();
  ++in_.renewals;
  renewal_ = std::make_shared<dial>(in_.net);
  dialled_ = address();
  auto done = [this, via](dial::result x) {
    stop_renewal();
    if (auto* why = std::get_if<refusal>(&x)) {
      renew_after_ = steady_clock::now() + 10 * in_.what.refused_backoff;
      if (session_.live())
        why->text += "; the existing connection stays open";
      return report_refusal(*why, false);
    }
    stop_dial();
    disconnect(close_reason::replaced);
    session_.dialling();
    std::get<line>(x).via = via;
    greet(std::move(std::get<line>(x)));
  };
  if (via)
    renewal_->start(dialled_, relay_.open(peer_, via), done);
  else
    renewal_->start(dialled_, in_.what.connect_timeout, done);
}

void peer_link::stop_renewal() {
  if (!renewal_)
    return;
  std::exchange(renewal_, nullptr)->cancel();
  --in_.renewals;
}

void peer_link::on_answer(const piece& x) {
  if (x.header.type == piece_type::welcome) {
    if (auto answer = decode_hello(x.payload))
      return on_welcome(*answer);
    return fail(flaw_of_handshake(x));
  }
  if (x.header.type == piece_type::refused) {
    if (auto answer = decode_refusal(x.payload))
      return on_refusal(*answer);
    return fail(flaw_of_handshake(x));
  }
  fail(malformed_reason::order);
}

void peer_link::on_welcome(const hello& x) {
  auto& self = *in_.self.load();
  auto no = [&](const refusal& why) {
    ++in_.refused_here;
    disconnect(close_reason::ended);
    report_refusal(why, false);
    retry(in_.what.refused_backoff);
  };
  if (auto why = check_hello(x, self, in_.what.protocol))
    return no(*why);
  if (x.from.node != peer_)
    return no(
        {refusal_code::wrong_node, "node " + std::to_string(x.from.node.value)
                                       + " answers at the address of node "
                                       + std::to_string(peer_.value)});
  if (auto why = in_.handler.on_hello(x)) {
    why->code = refusal_code::owner;
    return no(*why);
  }
  std::unique_lock guard{mutex_};
  forget_other(x.from);
  if (out_.serial() != session_.serial()) {
    guard.unlock();
    disconnect(close_reason::ended);
    return settle();
  }
  auto verdict = session_.judge_welcome(x, self, known_, gone_);
  if (auto* why = std::get_if<refusal>(&verdict)) {
    guard.unlock();
    return no(*why);
  }
  if (auto why = std::get<session::plan>(verdict).restart) {
    // The peer has taken up this session by its number; it begins again.
    end_session(*why, true);
    out_.open(session_.serial());
  }
  known_ = x.from.incarnation;
  guard.unlock();
  follow_session();
  if (!connection_) // another thread has just ended the session
    return settle();
  session_.welcomed(x);
  if (!go_live(x))
    return;
  in_.linked(x.from, connection_->via());
  connection_->pump();
}

void peer_link::on_refusal(const sent_refusal& x) {
  ++in_.refused_by_peer;
  disconnect(close_reason::ended);
  if (x.what.code == refusal_code::session_over) {
    std::lock_guard guard{mutex_};
    bool anew = known_ && x.incarnation > known_;
    if (out_.serial() == session_.serial()) {
      end_session(anew ? end_reason::new_incarnation : end_reason::peer_forgot);
      if (anew)
        known_ = x.incarnation;
      if (wanted_)
        begin_session();
    }
  }
  if (is_passing(x.what.code)) {
    retry_with_backoff();
  } else {
    report_refusal(x.what, true);
    retry(in_.what.refused_backoff);
  }
  settle();
  if (x.what.code == refusal_code::stopped)
    give_up();
}

void peer_link::report_refusal(const refusal& what, bool by_peer) {
  in_.refused({peer_, dialled_, what, by_peer, true});
}

std::string peer_link::address() const {
  std::lock_guard guard{mutex_};
  return address_;
}

} // namespace troupe::link
