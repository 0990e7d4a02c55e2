#include <troupe/runtime/link/introduction.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/link/hello_codec.hpp>

namespace troupe::link {

introduction::introduction(context& in, std::string request,
                           transport::introduction_callback done)
    : in_(in),
      request_(std::move(request)),
      done_(std::move(done)),
      timer_(in.io.get_executor()),
      answer_(in.what.introduction_bytes_max + sum_field_bytes) {
}

void introduction::start(const std::string& address,
                         const std::string& found_by,
                         std::chrono::milliseconds timeout) {
  if (!done_)
    return;
  address_ = address;
  auto self = shared_from_this();
  dial_ = std::make_shared<dial>(in_.net);
  // With a dead first name server each lookup takes five seconds.
  dial_->when_found([self, timeout] { self->give_up_after(timeout); });
  dial_->found_by(found_by);
  auto to_connect = std::min(timeout, in_.what.connect_timeout);
  dial_->start(address, to_connect, [self](dial::result x) {
    self->dial_.reset();
    if (auto* why = std::get_if<refusal>(&x)) {
      if (why->code == refusal_code::malformed)
        self->in_.refused({{}, self->address_, *why, false, true});
      return self->finish(std::move(*why));
    }
    owner& to = *self;
    self->connection_ = std::make_shared<connection>(
        std::move(std::get<line>(x)), self->in_, to);
    std::string frames;
    append_frame(frames, piece_type::introduce,
                 with_sum(piece_type::introduce, self->request_));
    self->connection_->send(std::move(frames));
    self->connection_->start();
  });
}

void introduction::give_up_after(std::chrono::milliseconds timeout) {
  timer_.expires_after(timeout);
  timer_.async_wait([self = shared_from_this(), timeout](error_code e) {
    if (!e)
      self->finish(refusal{refusal_code::timed_out,
                           self->address_ + " did not answer within "
                               + std::to_string(timeout.count()) + " ms"});
  });
}

void introduction::on_piece(connection&, const piece& x) {
  if (x.header.type == piece_type::refused) {
    if (auto said = decode_refusal(x.payload))
      return finish(std::move(said->what));
    return on_malformed(flaw_of_handshake(x));
  }
  if (x.header.type != piece_type::introduced)
    return on_malformed(malformed_reason::order);
  auto [answer, wrong] = answer_.take(x);
  if (wrong)
    return on_malformed(*wrong);
  if (!answer)
    return;
  if (auto sound = without_sum(piece_type::introduced, *answer))
    return finish(std::string{*sound});
  on_malformed(malformed_reason::sum);
}

void introduction::on_failed(connection&, std::optional<malformed_reason> why) {
  if (why)
    return on_malformed(*why);
  finish(refusal{refusal_code::unreachable,
                 address_ + " closed the connection without an answer"});
}

void introduction::on_malformed(malformed_reason why) {
  in_.count(why);
  refusal no{refusal_code::malformed, what_is_at(address_, why)};
  if (why != malformed_reason::sum)
    no.text += "; join at the port for links";
  in_.refused({{}, address_, no, false, true});
  finish(std::move(no));
}

void introduction::finish(transport::introduction_result x) {
  if (!done_)
    return;
  auto self = shared_from_this();
  auto done = std::exchange(done_, nullptr);
  timer_.cancel();
  if (dial_)
    dial_->cancel();
  if (connection_)
    connection_->close();
  done(std::move(x));
}

} // namespace troupe::link
