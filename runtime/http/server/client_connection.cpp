#include <troupe/runtime/http/server/client_connection.hpp>

#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <troupe/cluster/protocol/frame_reader.hpp>
#include <troupe/runtime/http/gateway/client_requests.hpp>

namespace troupe::http {

namespace {

class client_connection final
    : public long_response,
      public std::enable_shared_from_this<client_connection> {
public:
  explicit client_connection(lent_connection connection)
      : lent_(std::move(connection)),
        socket_(*lent_.stream, protocol::subprotocol),
        timer_(lent_.stream->get_executor()),
        account_(lent_.core->open_client_account()) {}

  void start(const websocket::request& upgrade, const v1::Welcome& welcome) {
    // The backend may keep the outbox; the core must outlive the executor.
    outbox_ = std::make_shared<client_outbox>(
        account_, [executor = timer_.get_executor(), weak = weak_from_this()] {
          boost::asio::post(executor, [weak] {
            if (auto self = weak.lock())
              self->advance();
          });
        });
    *head_.mutable_welcome() = welcome;
    auto who = lent_.identify();
    requests_.emplace(lent_.core->api().backend(), who ? *who : caller{},
                      lent_.address, outbox_);
    head_.mutable_welcome()->set_caller(requests_->who().name());
    begin_write();
    socket_.accept(upgrade, then(&client_connection::on_written));
    await_tick();
  }

  void finish() override {
    say_goodbye({errc::stopping, "the node is stopping", {}}, stage::draining);
    advance();
  }

private:
  using error_code = boost::system::error_code;
  using steady = std::chrono::steady_clock;

  enum class stage {
    serving,
    draining, // after the Goodbye: only responses are left to send
    refusing, // after the Goodbye: nothing is left to send
    closing,
    ended,
  };

  static constexpr std::size_t read_step = 64u << 10;
  /// For each open request, in addition to the bytes of its frame.
  static constexpr std::size_t request_bytes = 512;

  io_handler then(void (client_connection::*next)(error_code, std::size_t)) {
    return io_handler{
        [self = shared_from_this(), next](error_code ec, std::size_t n) {
          (*self.*next)(ec, n);
        }};
  }

  void advance() {
    if (stage_ >= stage::closing)
      return;
    if (!write_began_)
      write();
    // After the Goodbye, frames are read only to notice the end.
    if (!is_reading_ && is_accepted_ && stage_ < stage::closing
        && (stage_ != stage::serving
            || (requests_->open() < protocol::open_requests_max
                && outbox_->bytes() < protocol::frame_bytes_full))) {
      is_reading_ = true;
      socket_.read_some(input_, read_step, then(&client_connection::on_read));
    }
  }

  // -- reading ----------------------------------------------------------------

  void on_read(error_code ec, std::size_t bytes) {
    is_reading_ = false;
    if (ec || stage_ >= stage::closing)
      return end_if_quiet();
    if (stage_ == stage::serving)
      if (auto why = take_input(bytes))
        refuse(why);
    if (stage_ != stage::serving || socket_.is_message_done()) {
      input_.clear();
      input_.shrink_to_fit();
      input_memory_.reset();
    }
    advance();
  }

  failure take_input(std::size_t bytes) {
    const failure no_memory{
        errc::overloaded, "the node's buffers for clients are full", {}};
    if (!socket_.is_binary())
      return {errc::malformed_message, "a frame must be a binary message", {}};
    if (input_.size() > protocol::client_frame_bytes_max)
      return {errc::message_too_large, "a frame has more than 2 MiB", {}};
    if (!input_memory_)
      input_memory_ = std::make_shared<memory_lease>(account_);
    if (!input_memory_->grow(bytes))
      return no_memory;
    if (!socket_.is_message_done()) // a slow upload is no silence
      await_tick();
    if (!socket_.is_message_done() || !check_caller())
      return {};
    google::protobuf::Arena arena;
    auto& frame = *v1::ClientFrame::default_instance().New(&arena);
    if (auto why = reader_.read(
            {static_cast<const char*>(input_.data().data()), input_.size()},
            frame))
      return why;
    if (!input_memory_->grow(request_bytes * frame.requests_size()))
      return no_memory;
    last_started_ = reader_.last_request();
    requests_->run(frame, reader_.client_id(), input_memory_);
    await_tick();
    return {};
  }

  // -- ending -----------------------------------------------------------------

  // After a change of its roles, the client connects again and gets the new
  // ones.
  bool check_caller() {
    auto who = lent_.identify();
    if (!who) {
      lent_.core->api().backend().judged(
          {requests_->who().name(), lent_.address, "a client's connection",
           who.error()});
      say_goodbye({errc::unauthenticated, who.error().detail, {}},
                  stage::refusing);
    } else if (!who->has_same_rights(requests_->who())) {
      say_goodbye({errc::forbidden, "the caller's roles have changed", {}},
                  stage::draining);
    }
    return stage_ == stage::serving;
  }

  void leave_if_stranded() {
    if (auto why =
            stage_ == stage::serving ? requests_->why_to_leave() : failure{}) {
      say_goodbye(why, stage::draining);
      requests_->abandon(why);
    }
  }

  void refuse(const failure& why) {
    lent_.core->count_closed(why.code == errc::overloaded ? "no_memory"
                                                          : "malformed");
    say_goodbye(why, stage::refusing);
  }

  // [INV-CLIENT-3]
  void say_goodbye(const failure& why, stage next) {
    if (stage_ >= next)
      return;
    if (std::exchange(stage_, next) == stage::serving) {
      head_.mutable_goodbye()->set_last_request(last_started_);
      protocol::write_error(why.code, why.detail,
                            *head_.mutable_goodbye()->mutable_error());
    }
    requests_->end_watches();
    if (next == stage::refusing)
      outbox_->close();
  }

  // A write that is still open may be the WebSocket's closing message.
  void end_if_quiet() {
    if (stage_ == stage::ended)
      return;
    bool was_closing = std::exchange(stage_, stage::closing) == stage::closing;
    if (!is_reading_ && !write_began_)
      end(true);
    else if (!was_closing)
      end(false);
  }

  void end(bool is_quiet) {
    stage_ = stage::ended;
    timer_.cancel();
    requests_->end_watches();
    outbox_->close();
    lent_.done(is_quiet);
  }

  // -- writing ----------------------------------------------------------------

  void begin_write() { write_began_ = steady::now(); }

  void write() {
    if (stage_ < stage::refusing && outbox_->bytes() > 0)
      check_caller();
    auto next = outbox_->take();
    for (auto id : next.ended)
      requests_->ended(id);
    if (!next.frame.empty() || head_.has_welcome() || head_.has_goodbye()
        || is_heartbeat_due_)
      return write_frame(std::move(next));
    if (stage_ == stage::refusing
        || (stage_ == stage::draining && requests_->open() == 0)) {
      auto code = std::exchange(stage_, stage::closing) == stage::refusing
                      ? websocket::close_code::policy
                      : websocket::close_code::going_away;
      begin_write();
      socket_.close(code, then(&client_connection::on_written));
    }
  }

  void write_frame(client_outbox::taken next) {
    is_heartbeat_due_ = false;
    output_ = std::move(next);
    head_.set_time_ms(
        static_cast<std::int64_t>(lent_.core->api().backend().time_ms()));
    head_.set_map_version(lent_.core->api().backend().view().map_version());
    std::ignore = std::exchange(head_, {}).AppendToString(&output_.frame);
    begin_write();
    socket_.write(output_.frame, then(&client_connection::on_written));
  }

  void on_written(error_code ec, std::size_t) {
    write_began_.reset();
    std::exchange(output_, {});
    is_accepted_ = true;
    if (ec || stage_ >= stage::closing)
      return end_if_quiet();
    advance();
  }

  void report_stale_watches(steady::time_point now) {
    if (now < next_stale_check_)
      return;
    next_stale_check_ = now + std::chrono::seconds{2};
    if (auto stale = requests_->stale_watches(); stale != stale_watches_) {
      head_.mutable_stale()->mutable_requests()->Assign(stale.begin(),
                                                        stale.end());
      stale_watches_ = std::move(stale);
    }
  }

  bool is_busy() const { return requests_->open() > 0 || input_.size() > 0; }

  void await_tick() {
    auto due = next_heartbeat_;
    if (is_busy())
      due = std::min(due, steady::now() + protocol::busy_heartbeat_period);
    if (due >= next_tick_)
      return;
    timer_.expires_at(next_tick_ = due);
    timer_.async_wait([self = shared_from_this()](error_code ec) {
      if (!ec && self->stage_ != stage::ended)
        self->tick();
    });
  }

  void tick() {
    auto& settings = lent_.core->settings();
    auto patience = stage_ == stage::closing ? settings.linger_timeout
                                             : settings.write_timeout;
    if (write_began_ ? steady::now() - *write_began_ >= patience
                     : stage_ == stage::closing) {
      if (stage_ != stage::closing)
        lent_.core->count_closed("slow_reader");
      return end(false);
    }
    if (stage_ < stage::refusing)
      check_caller();
    leave_if_stranded();
    if (auto now = steady::now(); now >= next_heartbeat_ || is_busy()) {
      report_stale_watches(now);
      is_heartbeat_due_ = true;
      next_heartbeat_ = now + protocol::heartbeat_period;
    }
    next_tick_ = steady::time_point::max();
    await_tick();
    advance();
  }

  const lent_connection lent_;
  websocket socket_;
  boost::asio::steady_timer timer_;
  const std::shared_ptr<memory_account> account_;
  std::shared_ptr<client_outbox> outbox_;
  std::optional<client_requests> requests_;
  stage stage_ = stage::serving;

  protocol::frame_reader reader_;
  std::uint64_t last_started_ = 0;
  boost::beast::flat_buffer input_;
  std::shared_ptr<memory_lease> input_memory_;
  bool is_accepted_ = false;
  bool is_reading_ = false;

  v1::NodeFrame head_; // the Welcome or Goodbye for the next frame
  client_outbox::taken output_;
  std::vector<std::uint64_t> stale_watches_;      // as the client knows them
  std::optional<steady::time_point> write_began_; // none: no write is open
  bool is_heartbeat_due_ = false;
  steady::time_point next_stale_check_;
  steady::time_point next_heartbeat_ =
      steady::now() + protocol::heartbeat_period;
  steady::time_point next_tick_ = steady::time_point::max();
};

} // namespace

std::shared_ptr<long_response> serve_client(lent_connection connection,
                                            const websocket::request& upgrade,
                                            const v1::Welcome& welcome) {
  auto served = std::make_shared<client_connection>(std::move(connection));
  served->start(upgrade, welcome);
  return served;
}

} // namespace troupe::http
