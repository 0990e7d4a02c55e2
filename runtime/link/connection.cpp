#include <troupe/runtime/link/connection.hpp>

#include <algorithm>
#include <limits>
#include <span>
#include <utility>

#include <boost/asio/write.hpp>

namespace troupe::link {

namespace {

// What is read at once is worked at before more is: so much is done well within
// a millisecond, and while the second cache of a processor holds it.
constexpr std::size_t read_bytes_max = 64 << 10;

} // namespace

connection::connection(line x, std::size_t read_buffer_bytes, owner& to)
    : socket_(std::move(x.socket)),
      seal_(std::move(x.seal)),
      era_(x.era),
      via_(x.via),
      owner_(&to),
      reader_(read_buffer_bytes),
      waiting_(preamble),
      heard_(steady_clock::now()),
      sent_(heard_) {
  error_code e;
  auto from = socket_.remote_endpoint(e);
  remote_ = via_ ? name_of_detour(via_) : e ? "?" : to_string(from);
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
  finishing_ = true;
  send(std::move(frames));
}

void connection::turn_away(std::string answer) {
  waiting_.clear();
  finish(std::move(answer));
}

void connection::speak(std::uint32_t protocol) {
  protocol_ = protocol;
  sums_ = !seal_ && protocol >= protocol_of_sums; // TLS has its own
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
  // Not transfer_all: it would cut a batch into writes of 64 KiB.
  auto whole = [](error_code e, std::size_t) {
    return e ? 0 : std::numeric_limits<std::size_t>::max();
  };
  asio::async_write(socket_, std::span<const asio::const_buffer>{buffers_},
                    whole,
                    [self = shared_from_this()](error_code e, std::size_t) {
                      // After an error nothing is written any more; what the
                      // peer said before it left is still read, to the end.
                      if (e)
                        return;
                      self->writing_ = false;
                      self->pump();
                    });
}

void connection::read() {
  auto space = seal_ ? seal_->room() : reader_.space();
  socket_.async_read_some(
      asio::buffer(space.data(), std::min(space.size(), read_bytes_max)),
      [self = shared_from_this()](error_code e, std::size_t count) {
        self->on_read(e, count);
      });
}

void connection::on_read(error_code e, std::size_t count) {
  if (closed_)
    return;
  if (e)
    return fail(std::nullopt);
  heard_ = steady_clock::now();
  if (finishing_)
    return read();
  if (seal_)
    seal_->arrived(count);
  else
    reader_.commit(count);
  take();
}

void connection::take() {
  using status = tls::channel::status;
  bool sound = true;
  if (!seal_)
    sound = take_pieces();
  for (auto x = status::ready; seal_ && sound && !closed_ && !finishing_;) {
    std::size_t count = 0;
    x = seal_->open(reader_.space(), count);
    if (x == status::more)
      break;
    if (x == status::failed)
      return fail(std::nullopt);
    reader_.commit(count);
    sound = take_pieces();
  }
  if (closed_)
    return;
  owner_->on_burst(*this);
  if (closed_)
    return;
  if (!sound && !owner_->on_stranger(*this, reader_.reason()))
    return fail(reader_.reason());
  read();
}

// False: what came is malformed.
bool connection::take_pieces() {
  piece x;
  auto status = reader_.next(x);
  while (status == frame_reader::status::piece) {
    owner_->on_piece(*this, x);
    if (closed_ || finishing_)
      return true;
    status = reader_.next(x);
  }
  return status != frame_reader::status::malformed;
}

void connection::close() {
  closed_ = true;
  error_code ignored;
  socket_.close(ignored);
}

void connection::fail(std::optional<malformed_reason> why) {
  close();
  owner_->on_failed(*this, why);
}

} // namespace troupe::link
