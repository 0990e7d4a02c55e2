#include <troupe/runtime/http/server/state_writer.hpp>

#include <netinet/tcp.h>

#include <array>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <troupe/runtime/http/gateway/memory_account.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

namespace troupe::http {

namespace {

// The body ends with the connection, so it needs no chunks.
constexpr std::string_view event_stream_head =
    "HTTP/1.1 200 OK\r\n"
    "Server: troupe\r\n"
    "Content-Type: text/event-stream\r\n"
    "Cache-Control: no-store\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "X-Accel-Buffering: no\r\n"
    "Connection: close\r\n\r\n"
    "retry: 500\n\n";

std::string state_event(const std::string& type,
                        const entities::watched_state& state) {
  auto [text, remark] = proto_to_json(type, state.bytes);
  json rest{{"type", type}, {"stored", state.stored}};
  if (!remark.empty())
    rest["detail"] = remark;
  return "data: {\"message\":" + text.value_or("null") + ','
         + to_text(rest).substr(1) + "\n\n";
}

class state_writer final : public long_response,
                           public std::enable_shared_from_this<state_writer> {
public:
  state_writer(lent_connection connection, state_stream entity)
      : lent_(std::move(connection)),
        entity_(std::move(entity)),
        timer_(lent_.stream->get_executor()),
        memory_(lent_.core->open_client_account()) {}

  void start() {
    // States that wait in the kernel cannot be skipped.
    int unsent_max = 16 * 1024;
    ::setsockopt(lent_.stream->socket().native_handle(), IPPROTO_TCP,
                 TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
    await_hang_up();
    write(std::string{event_stream_head});
    await_tick();
    struct way_back {
      std::shared_ptr<server_core> core; // outlives the executor
      boost::asio::any_io_executor executor;
      std::weak_ptr<state_writer> writer;
    };
    watch_ = lent_.core->api().backend().clients()->watch(
        entity_.region, entity_.key,
        [way = way_back{lent_.core, timer_.get_executor(), weak_from_this()}](
            entities::watched_state_ptr state) {
          boost::asio::post(way.executor, [writer = way.writer, state] {
            if (auto self = writer.lock())
              self->on_state(*state);
          });
        });
  }

  void finish() override { stop_after({}); }

private:
  using error_code = boost::system::error_code;

  void await_hang_up() {
    lent_.stream->async_read_some(
        boost::asio::buffer(ignored_),
        [self = shared_from_this()](error_code ec, std::size_t) {
          ec ? self->end() : self->await_hang_up();
        });
  }

  void await_tick() {
    timer_.expires_after(protocol::heartbeat_period);
    timer_.async_wait([self = shared_from_this()](error_code ec) {
      if (!ec && !self->is_ended_)
        self->tick();
    });
  }

  // Proxies end connections that are silent for long.
  void tick() {
    constexpr unsigned ticks_per_comment = 5;
    auto limit = lent_.core->settings().write_timeout;
    if (!output_.empty()
        && std::chrono::steady_clock::now() - write_began_ >= limit) {
      lent_.core->count_closed("slow_reader");
      return end();
    }
    if (is_allowed() && ++ticks_ % ticks_per_comment == 0 && output_.empty())
      write(":\n\n");
    await_tick();
  }

  bool is_allowed() {
    if (!watch_)
      return false;
    auto who = lent_.identify();
    auto refusal = who ? who->refusal(role::data, entity_.region) : who.error();
    if (refusal)
      stop_after(*refusal);
    return !refusal;
  }

  void on_state(const entities::watched_state& state) {
    if (!is_allowed())
      return;
    if (state.code != errc::none)
      return stop_after(api_error{to_api(state.code), state.bytes});
    auto event = state_event(entity_.state_type, state);
    if (!memory_.grow(event.size()))
      return stop_after(api_error{api_errc::overloaded,
                                  "the node's buffers for clients are full"});
    has_unsent_state_ = true;
    write(std::move(event));
  }

  void stop_after(const std::optional<api_error>& why) {
    if (!std::exchange(watch_, nullptr))
      return;
    write(why ? "event: end\ndata: " + to_line(body_of(*why)) + '\n' : ":\n\n");
  }

  void write(std::string text) {
    if (!output_.empty())
      return void(waiting_ += text);
    output_ = std::move(text);
    write_began_ = std::chrono::steady_clock::now();
    boost::asio::async_write(
        *lent_.stream, boost::asio::buffer(output_),
        [self = shared_from_this()](error_code ec, std::size_t) {
          ec ? self->end() : self->on_written();
        });
  }

  void on_written() {
    std::string{}.swap(output_);
    if (!waiting_.empty())
      return write(std::exchange(waiting_, {}));
    if (!watch_)
      return end();
    memory_.release();
    if (std::exchange(has_unsent_state_, false))
      watch_->resume();
  }

  void end() {
    if (std::exchange(is_ended_, true))
      return;
    watch_.reset();
    timer_.cancel();
    lent_.stream->shut_down();
    lent_.done(false);
  }

  const lent_connection lent_;
  const state_stream entity_;
  boost::asio::steady_timer timer_;
  memory_lease memory_;
  std::unique_ptr<entities::key_watch> watch_; // null once it ends
  std::string output_;                         // is being written
  std::string waiting_;
  std::chrono::steady_clock::time_point write_began_;
  std::array<char, 64> ignored_{};
  unsigned ticks_ = 0;
  bool has_unsent_state_ = false;
  bool is_ended_ = false;
};

} // namespace

std::shared_ptr<long_response> write_states(lent_connection connection,
                                            state_stream entity) {
  auto writer =
      std::make_shared<state_writer>(std::move(connection), std::move(entity));
  writer->start();
  return writer;
}

} // namespace troupe::http
