#include <troupe/runtime/http/server/stream_writer.hpp>

#include <charconv>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include <troupe/runtime/http/server/response_head.hpp>

namespace troupe::http {

static constexpr unsigned ticks_per_heartbeat = 10;

static std::string as_chunk(std::string_view text) {
  std::array<char, 16> size{};
  auto* end = std::to_chars(size.begin(), size.end(), text.size(), 16).ptr;
  return std::string{size.begin(), end}.append("\r\n").append(text).append(
      "\r\n");
}

stream_writer::stream_writer(lent_connection connection, framing how)
    : lent_(std::move(connection)),
      framing_(how),
      timer_(lent_.stream->get_executor()) {
}

std::string stream_writer::head() const {
  api_answer answer{200,
                    {},
                    std::string{framing_.content_type},
                    {{"X-Accel-Buffering", "no"}}};
  if (framing_.is_chunked)
    answer.headers.emplace_back("Transfer-Encoding", "chunked");
  return response_headers(answer, framing_.http_version, framing_.keeps_alive)
         + "\r\n";
}

void stream_writer::start() {
  if (follows_) {
    await_hang_up();
    await_tick();
    subscribe(waker());
  }
  write(head(), stage::writing);
}

void stream_writer::finish() {
  follows_ = false;
  pump();
}

std::function<void()> stream_writer::waker() {
  struct way_back {
    std::shared_ptr<server_core> core; // outlives the executor
    boost::asio::any_io_executor executor;
    std::weak_ptr<stream_writer> writer;
    std::atomic<bool> is_posted{false};
  };
  std::shared_ptr<way_back> way{
      new way_back{lent_.core, timer_.get_executor(), weak_from_this()}};
  return [way] {
    if (!way->is_posted.exchange(true))
      boost::asio::post(way->executor, [way] {
        way->is_posted = false;
        if (auto self = way->writer.lock())
          self->pump();
      });
  };
}

// A client that has closed its side may still read.
void stream_writer::await_hang_up() {
  lent_.stream->expires_never();
  lent_.stream->async_read_some(
      boost::asio::buffer(ignored_),
      [self = shared_from_this()](error_code ec, std::size_t) {
        if (ec == boost::asio::error::eof)
          self->finish();
        else if (ec)
          self->end(false);
        else if (self->stage_ != stage::ended)
          self->await_hang_up();
      });
}

void stream_writer::await_tick() {
  timer_.expires_after(lent_.core->settings().stream_heartbeat
                       / ticks_per_heartbeat);
  timer_.async_wait([self = shared_from_this()](error_code ec) {
    if (ec || self->stage_ == stage::ended)
      return;
    ++self->idle_ticks_;
    self->await_tick();
    self->pump();
  });
}

void stream_writer::pump() {
  if (stage_ != stage::idle)
    return;
  piece more;
  try {
    more = next();
  } catch (const std::exception&) {
    lent_.core->count_closed("internal");
    return end(false);
  }
  if (more.text.empty() && !follows_)
    more.is_last = true;
  else if (more.text.empty() && !more.is_last
           && idle_ticks_ >= ticks_per_heartbeat)
    more.text = heartbeat();
  if (framing_.is_chunked && !more.text.empty())
    more.text = as_chunk(more.text);
  if (framing_.is_chunked && more.is_last)
    more.text += as_chunk("");
  if (!more.text.empty())
    write(std::move(more.text),
          more.is_last ? stage::writing_last : stage::writing);
  else if (more.is_last)
    end(true);
}

void stream_writer::write(std::string bytes, stage next) {
  stage_ = next;
  idle_ticks_ = 0;
  output_ = std::move(bytes);
  lent_.stream->expires_after(lent_.core->settings().write_timeout);
  boost::asio::async_write(
      *lent_.stream, boost::asio::buffer(output_),
      [self = shared_from_this()](error_code ec, std::size_t) {
        std::string{}.swap(self->output_);
        if (ec == boost::beast::error::timeout)
          self->lent_.core->count_closed("slow_reader");
        if (ec || self->stage_ != stage::writing)
          return self->end(!ec);
        self->stage_ = stage::idle;
        self->pump();
      });
}

// A stream that follows has a read open, so its connection is not quiet.
void stream_writer::end(bool is_complete) {
  if (std::exchange(stage_, stage::ended) == stage::ended)
    return;
  auto kept = shared_from_this();
  timer_.cancel();
  if (is_complete && framing_.follows)
    lent_.stream->shut_down();
  lent_.done(is_complete && !framing_.follows);
}

} // namespace troupe::http
