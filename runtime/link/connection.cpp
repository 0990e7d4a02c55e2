#include <troupe/runtime/link/connection.hpp>

#include <algorithm>
#include <span>
#include <utility>

#include <boost/asio/post.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/runtime/link/context.hpp>
#include <troupe/runtime/support/own_sockets.hpp>

namespace troupe::link {

namespace {

// What is read at once is worked at before more is: so much is done well within
// a millisecond, and while the second cache of a processor holds it.
constexpr std::size_t read_bytes_max = 64 << 10;

// After an error, the result is closed and its first read fails.
tcp_socket move_to_reader(tcp_socket& socket, reader& to) {
  tcp_socket moved{to.io.get_executor()};
  error_code failed;
  auto descriptor = socket.release(failed);
  if (!failed)
    troupe::detail::take_descriptor(moved, tcp::v4(), descriptor, failed);
  return moved;
}

} // namespace

connection::connection(line x, context& in, owner& to)
    : in_(in),
      reads_on_(in.readers.least_used()),
      reader_use_(reads_on_ ? reads_on_->in_use : nullptr),
      socket_(reads_on_ ? move_to_reader(x.socket, *reads_on_)
                        : std::move(x.socket)),
      seal_(std::move(x.seal)),
      era_(x.era),
      via_(x.via),
      owner_(&to),
      reader_(in.what.read_buffer_bytes),
      waiting_(preamble),
      heard_(steady_clock::now()),
      sent_(heard_.load()) {
  error_code e;
  auto from = socket_.remote_endpoint(e);
  remote_ = via_ ? name_of_detour(via_) : e ? "?" : to_string(from);
}

// For the socket's completions.
void connection::on_transport(auto task) {
  if (reads_on_)
    asio::post(in_.io, std::move(task));
  else
    task();
}

void connection::end_sharing() {
  std::lock_guard guard{mutex_};
  is_shared_ = false;
}

bool connection::is_refused_by(const protection& x) {
  if (x.takes_plain() || (seal_ && judged_era_ == x.era))
    return false;
  if (!seal_ || !seal_->is_believed_by(*x.own))
    return true;
  judged_era_ = x.era;
  return false;
}

void connection::start() {
  if (seal_) // the handshake may have read more than its own
    take();
  else
    read();
}

void connection::send(std::string frames) {
  waiting_ += frames;
  pump();
}

void connection::finish(std::string frames) {
  end_sharing();
  finishing_ = true;
  send(std::move(frames));
}

void connection::turn_away(std::string answer) {
  waiting_.clear();
  finish(std::move(answer));
}

void connection::begin_session() {
  sums_ = !seal_; // TLS has its own
  if (sums_)
    reader_.expect_sums();
}

void connection::pump() {
  if (writing_ || closed_)
    return;
  if (!waiting_.empty()) {
    single_ = std::exchange(waiting_, {});
    std::string_view all[] = {single_};
    return write(all);
  }
  if (finishing_) {
    std::lock_guard guard{mutex_};
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
    return;
  }
  if (owner_->on_writable(*this, batch_))
    write(batch_.slices);
  else if (seal_ && !writing_)   // the owner may have said goodbye
    std::string{}.swap(single_); // most links are idle
}

// Behind what was sealed before.
void connection::write(std::span<const std::string_view> what) {
  writing_ = true;
  sent_ = steady_clock::now();
  buffers_.clear();
  if (seal_) {
    seal_->seal(what);
    single_ = seal_->take();
    buffers_.emplace_back(single_.data(), single_.size());
  } else {
    for (auto slice : what)
      buffers_.emplace_back(slice.data(), slice.size());
  }
  write_rest();
}

// After an error, nothing more is written. What the peer has sent is still
// read to the end.
void connection::write_rest() {
  std::lock_guard guard{mutex_};
  socket_.async_write_some(
      std::span<const asio::const_buffer>{buffers_},
      [self = shared_from_this()](error_code e, std::size_t count) {
        if (!e)
          self->on_transport([self, count] { self->on_written(count); });
      });
}

void connection::on_written(std::size_t count) {
  auto rest = buffers_.begin();
  for (; rest != buffers_.end() && count >= rest->size(); ++rest)
    count -= rest->size();
  buffers_.erase(buffers_.begin(), rest);
  if (buffers_.empty()) {
    writing_ = false;
    return pump();
  }
  buffers_.front() += count;
  write_rest();
}

void connection::read() {
  std::lock_guard guard{mutex_};
  is_shared_ = reads_on_ && !finishing_ && owner_->shares_reading();
  begin_read();
}

void connection::begin_read() {
  auto space = seal_ ? seal_->room() : reader_.space();
  socket_.async_read_some(
      asio::buffer(space.data(), std::min(space.size(), read_bytes_max)),
      [self = shared_from_this()](error_code e, std::size_t count) {
        if (e || !self->reads_on_ || !self->read_shared(count))
          self->on_transport([self, e, count] { self->on_read(e, count); });
      });
}

bool connection::read_shared(std::size_t count) {
  after_messages::burst frames;
  std::lock_guard guard{mutex_};
  if (!is_shared_)
    return false;
  arrived(count);
  auto result = take_pieces(true);
  owner_->on_burst(reads_on_->loop);
  if (result == taken::all)
    begin_read();
  else
    on_transport([self = shared_from_this(), result] {
      self->conclude(result == taken::some ? self->take_pieces(false) : result);
    });
  return true;
}

void connection::on_read(error_code e, std::size_t count) {
  if (closed_)
    return;
  if (e)
    return fail(std::nullopt);
  if (!finishing_)
    arrived(count);
  take();
}

void connection::arrived(std::size_t count) {
  if (seal_)
    seal_->arrived(count);
  else
    reader_.commit(count);
}

void connection::take() {
  conclude(take_pieces(false));
}

auto connection::take_pieces(bool is_shared) -> taken {
  heard_ = steady_clock::now();
  while (!closed_ && !finishing_) {
    piece next = declined_.value_or(piece{});
    auto status = std::exchange(declined_, std::nullopt)
                      ? frame_reader::status::piece
                      : reader_.next(next);
    if (status == frame_reader::status::malformed)
      return taken::malformed;
    if (status == frame_reader::status::piece) {
      if (!is_shared) {
        owner_->on_piece(*this, next);
      } else if (!owner_->on_shared_piece(next)) {
        declined_ = next;
        return taken::some;
      }
      continue;
    }
    std::size_t count = 0;
    auto opened = seal_ ? seal_->open(reader_.space(), count)
                        : tls::channel::status::more;
    if (opened != tls::channel::status::ready)
      return opened == tls::channel::status::more ? taken::all : taken::broken;
    reader_.commit(count);
  }
  return taken::all;
}

void connection::conclude(taken result) {
  if (closed_)
    return;
  if (result == taken::broken)
    return fail(std::nullopt);
  owner_->on_burst(in_.loop);
  if (closed_)
    return;
  if (result == taken::malformed
      && !owner_->on_stranger(*this, reader_.reason()))
    return fail(reader_.reason());
  read();
}

void connection::close() {
  std::lock_guard guard{mutex_};
  is_shared_ = false;
  closed_ = true;
  error_code ignored;
  socket_.close(ignored);
}

void connection::fail(std::optional<malformed_reason> why) {
  close();
  owner_->on_failed(*this, why);
}

} // namespace troupe::link
