#include <troupe/runtime/link/peer_link.hpp>

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/runtime/link/relay.hpp>

namespace troupe::link {

namespace {

// Who sends no more than this writes it too, with all that waits, if the link
// has not written anything for so long: under load more is gathered for one
// write.
constexpr std::size_t direct_bytes_max = 16 << 10;
constexpr auto direct_pause = std::chrono::microseconds{20};

// Nor has the sender, to any link: who sends to many does not write to each.
// One that will write anyway, when it is through, does it more seldom.
thread_local steady_clock::time_point written_here;
constexpr auto own_pause_of_handlers = std::chrono::microseconds{200};

// The transport's thread comes back to write within this, mostly, but a user's
// handler may keep it.
constexpr auto gathered_pause = std::chrono::microseconds{200};

// A sender that writes later does so now when there is so much.
constexpr std::size_t left_bytes_max = 64 << 10;

constexpr int renewals_max = 4; // at a time, for new certificates

} // namespace

peer_link::peer_link(context& in, relay& detours, node_id peer)
    : in_(in),
      relay_(detours),
      peer_(peer),
      out_(in.what),
      inbox_(in.what),
      retry_timer_(in.io.get_executor()),
      ack_timer_(in.io.get_executor()),
      backoff_(in.what.backoff_min, in.what.backoff_max) {
  way_back_->to = this;
}

peer_link::~peer_link() {
  std::lock_guard guard{way_back_->mutex};
  way_back_->to = nullptr;
}

// -- any thread ---------------------------------------------------------------

send_result peer_link::send(const outgoing_frame& x) {
  auto copy = is_large(x) ? copy_of(x) : nullptr;
  bool wake = false;
  {
    std::lock_guard guard{mutex_};
    // Who stops still answers what it has taken.
    bool late =
        closing_ == closing::flushing
        && (x.how == frame_class::control || x.how == frame_class::data);
    if (late || closing_ == closing::said)
      return send_result::stopped;
    // By now the peer may be expected anew, and senders not know of its end:
    // what they mean for its last start must not go to the next one.
    if (!out_.is_open() || (untold_ && x.how == frame_class::data))
      return send_result::unknown_peer;
    if (auto result = out_.append(x, std::move(copy));
        result != send_result::accepted)
      return result;
    if (out_.connected() && writing_ != writing::now)
      wake = !see_to_writing(x.size);
  }
  if (wake)
    asio::post(in_.io, [this] { flush(); });
  return send_result::accepted;
}

// Made before the link is locked for it: others need not wait that long. None:
// the link would not take it.
chunk_ptr peer_link::copy_of(const outgoing_frame& x) const {
  {
    std::lock_guard guard{mutex_};
    if (out_.judge(x.how, x.size) != send_result::accepted)
      return nullptr;
  }
  return large_frames::lay_out(x);
}

// So many more bytes are there, and nobody is writing. False: the transport's
// thread has to be woken for them.
bool peer_link::see_to_writing(std::size_t bytes) {
  if (writing_ == writing::soon) {
    if (!in_.loop.on_its_thread())
      write_at_once(bytes, gathered_pause);
    return true;
  }
  if (in_.loop.gather(*this)) {
    writing_ = writing::soon;
    return true;
  }
  if (writing_ == writing::later) {
    left_bytes_ += bytes;
    watch_sender();
    if (left_bytes_ < left_bytes_max || write_waiting())
      return true;
  } else if ((!after_messages::in_burst() && write_at_once(bytes, direct_pause))
             || leave_to_sender(bytes)) {
    return true;
  }
  writing_ = writing::soon; // nor need others wait for it
  return false;
}

// A sender that is not in a hurry spares the transport's thread a wake-up,
// which takes longer than the write. False: that thread has to write, what is
// left over first.
bool peer_link::write_at_once(std::size_t bytes,
                              std::chrono::microseconds pause) {
  if (!direct_ || bytes > direct_bytes_max || is_behind())
    return false;
  auto now = steady_clock::now();
  auto own =
      after_messages::are_handled() ? own_pause_of_handlers : direct_pause;
  bool quiet = now - written_at_ >= pause && now - written_here >= own;
  if (quiet || writing_ == writing::no)
    written_at_ = now;
  if (!quiet)
    return false;
  written_here = now;
  return write_waiting();
}

// A thread that handles messages writes once for many of them, and nobody has
// to be woken. False: this one does not, or cannot write.
bool peer_link::leave_to_sender(std::size_t bytes) {
  auto is_through = [](void* x) {
    auto& back = *static_cast<way_back*>(x);
    std::lock_guard guard{back.mutex};
    if (back.to)
      back.to->sender_is_through();
  };
  if (!direct_ || is_behind() || !after_messages::call(is_through, way_back_))
    return false;
  writing_ = writing::later;
  left_bytes_ = bytes;
  left_to_ = std::this_thread::get_id();
  watch_sender();
  return true;
}

// A burst needs no watch until another thread's frames wait for its end.
void peer_link::watch_sender() {
  bool is_own_burst =
      after_messages::in_burst() && left_to_ == std::this_thread::get_id();
  if (!is_own_burst && !std::exchange(watched_, true))
    in_.loop.see_that_it_writes(*this);
}

// All that waits. False: the socket did not take it, or not all of the last
// write. That may have been the transport's thread's, which has not come back
// for the rest yet.
bool peer_link::write_waiting() {
  if (is_behind())
    return false;
  left_bytes_ = 0;
  written_at_ = steady_clock::now();
  out_.collect(direct_batch_, {});
  while (!direct_batch_.empty()) {
    if (!write_batch())
      return false;
    ++direct_writes_;
    out_.collect(direct_batch_, {});
  }
  return true;
}

void peer_link::sender_is_through() {
  {
    std::lock_guard guard{mutex_};
    if (writing_ != writing::later)
      return;
    bool all = write_waiting();
    writing_ = all ? writing::no : writing::soon;
    if (all && closing_ == closing::no)
      return;
  }
  asio::post(in_.io, [this] { flush(); });
}

void peer_link::write_if_late() {
  {
    std::lock_guard guard{mutex_};
    watched_ = false;
    if (writing_ != writing::later)
      return;
    writing_ = writing::soon;
  }
  flush();
}

// What is in `direct_batch_`. False: the socket did not take all.
bool peer_link::write_batch() {
  return direct_.write(direct_batch_.slices);
}

// Whether such a write left anything over.
bool peer_link::is_behind() const {
  return !direct_batch_.empty() || direct_.is_behind();
}

void peer_link::pump() {
  if (connection_)
    connection_->pump();
}

void peer_link::flush() {
  if (connection_ && !connection_->writing() && !connection_->finishing()
      && write_directly())
    return check_flushed();
  pump();
}

// Past the io_context, which would want to hear of the end of each write.
// False: there is more to write.
bool peer_link::write_directly() {
  std::lock_guard guard{mutex_};
  if (!direct_ || is_behind() || out_.serial() != session_.serial())
    return false;
  collect(direct_batch_);
  if (!direct_batch_.empty()) {
    if (!write_batch())
      return false;
    collect(direct_batch_);
  }
  bool all = direct_batch_.empty();
  writing_ = all ? writing::no : writing::now;
  return all;
}

// With the lock held.
void peer_link::collect(batch& out) {
  auto received = seen_.received.load();
  out_.collect(out, {received, ack_due_, ping_due_});
  if (out.empty())
    return;
  written_at_ = steady_clock::now();
  ack_due_ = ping_due_ = false;
  told_ = received;
  untold_bytes_ = 0;
}

void peer_link::want(const peer_address& where) {
  std::lock_guard guard{mutex_};
  is_member_ = true;
  if (closing_ != closing::no || (gone_ && where.incarnation <= gone_)
      || (where.incarnation && where.incarnation < known_))
    return;
  know(where.incarnation);
  if (!out_.is_open())
    begin_session();
  wanted_ = true;
  address_ = where.address;
  asio::post(in_.io, [this] { settle(); });
}

// A session with an earlier start is over.
void peer_link::know(incarnation started) {
  if (known_ && started > known_)
    end_session(end_reason::new_incarnation);
  if (started)
    known_ = started;
}

incarnation peer_link::expect(incarnation started) {
  std::lock_guard guard{mutex_};
  if (closing_ != closing::no || started <= known_ || started <= gone_)
    return std::max(started, known_);
  know(started);
  if (!out_.is_open())
    begin_session();
  asio::post(in_.io, [this] { settle(); });
  return started;
}

void peer_link::unwant() {
  std::lock_guard guard{mutex_};
  if (std::exchange(wanted_, false))
    asio::post(in_.io, [this] { settle(); });
}

void peer_link::drop() {
  std::lock_guard guard{mutex_};
  is_member_ = false;
  wanted_ = false;
  end_session(end_reason::dropped);
  known_ = incarnation{};
  asio::post(in_.io, [this] { settle(); });
}

void peer_link::add_to(metrics& sum) const {
  {
    std::lock_guard guard{mutex_};
    auto& out = out_.count();
    sum.data_frames_out += out.data_frames;
    sum.data_bytes_out += out.data_bytes;
    sum.control_frames_out += out.control_frames;
    sum.control_bytes_out += out.control_bytes;
    sum.pieces_resent += out.pieces_resent;
    sum.control_dropped += out.control_dropped;
    sum.sends_overloaded += out.overloaded;
    sum.writes += out.writes;
    sum.direct_writes += direct_writes_;
    sum.sessions += out_.is_open();
    sum.unacknowledged_bytes += out_.unacknowledged_bytes();
  }
  sum.data_frames_in += seen_.data_frames;
  sum.data_bytes_in += seen_.data_bytes;
  sum.control_frames_in += seen_.control_frames;
  sum.control_bytes_in += seen_.control_bytes;
  sum.pieces_duplicate += seen_.pieces_duplicate;
  sum.connections += seen_.live;
  sum.connections_plain += seen_.live && seen_.plain;
}

void peer_link::end_session(end_reason why, bool keep_connection) {
  if (!out_.is_open())
    return;
  pending_end x;
  x.serial = out_.serial();
  x.keep_connection = keep_connection;
  x.what.peer = peer_;
  x.what.incarnation = known_;
  x.what.reason = why;
  auto totals = out_.close();
  x.what.frames_accepted = totals.frames_accepted;
  x.what.frames_acknowledged = totals.frames_acknowledged;
  ends_.push_back(std::move(x));
  writing_ = writing::no;
}

void peer_link::begin_session() {
  out_.open(in_.next_serial());
}

// -- sessions -----------------------------------------------------------------

void peer_link::follow_session() {
  std::vector<pending_end> ends;
  std::uint64_t serial = 0;
  {
    std::lock_guard guard{mutex_};
    ends.swap(ends_);
    serial = out_.serial();
  }
  for (auto& x : ends) {
    bool current = x.serial == session_.serial();
    if (current && !x.keep_connection)
      disconnect(close_reason::ended);
    if (current)
      x.what.frames_received = inbox_.session_frames();
    in_.handler.on_session_ended(x.what);
  }
  if (!ends.empty()) {
    std::lock_guard guard{mutex_};
    untold_ = false;
  }
  if (serial != session_.serial()) {
    disconnect(close_reason::ended);
    session_.begin(serial);
    inbox_.reset();
    seen_.received = 0;
  }
}

void peer_link::settle() {
  follow_session();
  if (stage_ == stage::leaving || stage_ == stage::gone)
    return;
  bool greets = connection_ && !session_.live();
  bool wanted = false, moved = false;
  {
    std::lock_guard guard{mutex_};
    wanted = wanted_;
    moved = (dial_ || greets) && dialled_ != address_;
  }
  if (!wanted || moved) {
    stop_renewal();
    stop_dial();
    if (greets)
      disconnect(close_reason::ended);
  }
  if (wanted && !connection_ && !dial_ && !retry_waits_)
    start_dial();
}

void peer_link::disconnect(close_reason why) {
  if (!connection_)
    return;
  bool was_live = seen_.live.exchange(false);
  connection_->close(); // its other descriptor goes below
  connection_.reset();
  session_.disconnected();
  {
    std::lock_guard guard{mutex_};
    out_.disconnect();
    direct_ = socket_copy{};
    greeting_ = socket_copy{};
    direct_batch_.clear();
    writing_ = writing::no;
  }
  if (!was_live)
    return;
  relay_.close_tunnels_through(peer_);
  backoff_.connection_lasted(steady_clock::now() - began_);
  ++in_.connections_closed;
  in_.handler.on_disconnected(peer_, why);
}

// -- the connection -----------------------------------------------------------

void peer_link::on_piece(connection&, const piece& x) {
  if (!session_.live())
    return on_answer(x);
  switch (x.header.type) {
  case piece_type::control:
  case piece_type::data: {
    // Who stops takes nothing more: it comes back with the goodbye.
    if (x.header.type == piece_type::data && stage_ != stage::running)
      return;
    if (auto wrong = take_frame(x))
      fail(*wrong);
    return;
  }
  case piece_type::ack:
    return take_ack(x.header.number) ? check_flushed()
                                     : fail(malformed_reason::ack);
  case piece_type::goodbye:
    return on_goodbye(x.header.number);
  case piece_type::relay:
    if (!relay_.receive(peer_, x.payload))
      fail(malformed_reason::order);
    return;
  case piece_type::ping:
    return;
  default:
    return fail(malformed_reason::order);
  }
}

bool peer_link::on_shared_piece(const piece& x) {
  switch (x.header.type) {
  case piece_type::control:
  case piece_type::data:
    return !take_frame(x);
  case piece_type::ack:
    return take_ack(x.header.number);
  default:
    return x.header.type == piece_type::ping;
  }
}

std::optional<malformed_reason> peer_link::take_frame(const piece& x) {
  burst_bytes_ += header_bytes + x.payload.size();
  return inbox_.take(
      x, [&](lane way, std::uint8_t kind, std::string_view payload) {
        in_.handler.on_frame(peer_, way, kind, payload);
      });
}

bool peer_link::take_ack(std::uint64_t number) {
  std::lock_guard guard{mutex_};
  // Void when another thread has just ended the session.
  return out_.serial() != session_.serial() || out_.acknowledge(number);
}

void peer_link::on_goodbye(std::uint64_t number) {
  std::unique_lock guard{mutex_};
  if (out_.serial() == session_.serial()) {
    if (!out_.acknowledge(number)) {
      guard.unlock();
      return fail(malformed_reason::ack);
    }
    gone_ = known_;
    wanted_ = false;
    auto untaken = out_.untaken();
    end_session(end_reason::goodbye);
    ends_.back().what.untaken = std::move(untaken);
    untold_ = true;
  }
  guard.unlock();
  disconnect(close_reason::goodbye);
  settle();
  check_flushed();
}

void peer_link::on_burst(event_loop& loop) {
  auto& count = inbox_.count();
  seen_.data_frames.store(count.data_frames, std::memory_order_relaxed);
  seen_.data_bytes.store(count.data_bytes, std::memory_order_relaxed);
  seen_.control_frames.store(count.control_frames, std::memory_order_relaxed);
  seen_.control_bytes.store(count.control_bytes, std::memory_order_relaxed);
  seen_.pieces_duplicate.store(count.pieces_duplicate,
                               std::memory_order_relaxed);
  loop.then(in_.handler.on_pause());
  auto untold = untold_bytes_ += std::exchange(burst_bytes_, 0);
  bool is_new = seen_.received.exchange(inbox_.received()) != inbox_.received();
  if (&loop == &in_.loop)
    plan_ack();
  else if (is_new && (!ack_waits_ || untold >= in_.what.ack_bytes))
    asio::post(in_.io, [this] { plan_ack(); });
}

void peer_link::plan_ack() {
  if (!session_.live() || seen_.received == told_)
    return;
  if (untold_bytes_ >= in_.what.ack_bytes) {
    ack_due_ = true;
    flush(); // before the work
  } else {
    arm_ack();
  }
}

void peer_link::arm_ack() {
  if (ack_waits_.exchange(true))
    return;
  ack_timer_.expires_after(in_.what.ack_delay);
  ack_timer_.async_wait([this](error_code e) {
    ack_waits_ = false;
    if (e || !connection_ || seen_.received == told_)
      return;
    ack_due_ = true;
    flush();
  });
}

bool peer_link::on_writable(connection&, batch& out) {
  std::unique_lock guard{mutex_};
  if (out_.serial() != session_.serial()) {
    out.clear();
    return false;
  }
  if (!direct_batch_.empty()) {
    out_.take_back(out);
    out.slices.swap(direct_batch_.slices);
    out.chunks.swap(direct_batch_.chunks);
    out.sums.swap(direct_batch_.sums);
    writing_ = writing::now;
    return true;
  }
  collect(out);
  bool any = !out.empty() || direct_.is_behind();
  writing_ = any ? writing::now : writing::no;
  guard.unlock();
  if (!any)
    check_flushed();
  return any;
}

void peer_link::on_failed(connection& from,
                          std::optional<malformed_reason> why) {
  bool greeting = !session_.live();
  disconnect(why ? close_reason::malformed : close_reason::lost);
  if (why && why != malformed_reason::sum && greeting) {
    in_.count(*why);
    report_refusal(
        {refusal_code::malformed,
         what_is_at(dialled_, *why) + "; check which program listens there"},
        false);
    retry(in_.what.refused_backoff);
    return give_up();
  }
  if (why)
    in_.malformed(from, *why, session_.peer().name);
  if (stage_ == stage::leaving)
    return leave();
  retry_with_backoff();
}

// Something is sent to each peer twice a second.
bool peer_link::is_acknowledged() const {
  std::lock_guard guard{mutex_};
  return direct_ ? direct_.is_acknowledged(std::chrono::milliseconds{700})
                 : greeting_.is_acknowledged({});
}

void peer_link::fail(malformed_reason why) {
  auto kept = connection_;
  kept->close();
  on_failed(*kept, why);
}

void peer_link::tick(steady_clock::time_point now) {
  choose_path(now);
  check_flushed(); // its last tunnel may have closed
  if (!connection_)
    return;
  if (!session_.live()) {
    if (now - began_ < in_.what.handshake_timeout)
      return;
    disconnect(close_reason::silent);
    report_refusal({refusal_code::timed_out,
                    dialled_ + " accepts connections, but does not answer"},
                   false);
    retry_with_backoff();
  } else if (now - connection_->heard() >= in_.what.silence_timeout) {
    disconnect(close_reason::silent);
    stage_ == stage::leaving ? leave() : retry_with_backoff();
  } else if (stage_ == stage::running
             && connection_->is_refused_by(in_.net.safety)) {
    disconnect(close_reason::replaced); // the next handshake says what it lacks
    retry_with_backoff();
  } else {
    std::unique_lock guard{mutex_};
    if (!direct_) // there was no descriptor for it
      direct_ = connection_->duplicate();
    auto written = std::max(connection_->sent(), written_at_);
    bool may_renew = wanted_ && is_running() && !renewal_
                     && in_.renewals < renewals_max && now >= renew_after_;
    guard.unlock();
    ping_due_ = now - written >= in_.what.ping_interval;
    if (ping_due_)
      connection_->pump();
    if (may_renew && !connection_->is_as_safe_as(in_.net.safety))
      renew(connection_->via());
  }
}

void peer_link::forgive(steady_clock::time_point now) {
  if (connection_)
    connection_->forgive(now);
}

} // namespace troupe::link
