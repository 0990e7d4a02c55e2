#include <troupe/nats/queue_line.hpp>

#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/nats/message_form.hpp>
#include <troupe/nats/queue_reader.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe::nats {

using message_ptr = std::unique_ptr<natsMsg, void (*)(natsMsg*)>;

// So often what is not allowed is tried again: the server logs each try.
static constexpr std::chrono::seconds denied_each{3};

void queue_line::look() {
  if (!what_->by->wait(std::chrono::milliseconds{0}).empty())
    return;
  auto now = std::chrono::steady_clock::now();
  if (subscription_ && line_ == what_->by->get()) {
    bool denied = what_->by->has_denied(what_->pattern.filter(), subscribed_);
    bool is_due = now - subscribed_ >= denied_each;
    denied_ = denied || (denied_ && !is_due);
    if (!denied || !is_due)
      return; // the library subscribes again by itself
  }
  subscribed_ = now;
  natsSubscription_Destroy(std::exchange(subscription_, nullptr));
  line_ = what_->by->get();
  // A callback may still run when the subscription is destroyed.
  auto* self = new std::shared_ptr<queue_line>{shared_from_this()};
  auto became = natsConnection_QueueSubscribe(
      &subscription_, line_, what_->pattern.filter().c_str(),
      ("troupe." + what_->region).c_str(),
      [](natsConnection*, natsSubscription*, natsMsg* x, void* line) {
        (*static_cast<std::shared_ptr<queue_line>*>(line))->on_message(x);
      },
      self);
  if (became == NATS_OK)
    became = natsSubscription_SetOnCompleteCB(
        subscription_,
        [](void* line) {
          delete static_cast<std::shared_ptr<queue_line>*>(line);
        },
        self);
  else
    delete self;
  if (became != NATS_OK)
    logger().warn("cannot subscribe to '{}': {}", what_->options.subject,
                  natsStatus_GetText(became));
}

void queue_line::pause() {
  natsSubscription_Destroy(std::exchange(subscription_, nullptr));
}

void queue_line::end() {
  silence();
  pause();
}

void queue_line::silence() {
  std::lock_guard guard{mutex_};
  silent_ = true;
  taken_.notify_all();
}

std::vector<heard_message> queue_line::take() {
  std::lock_guard guard{mutex_};
  taken_.notify_all();
  return std::exchange(heard_, {});
}

void queue_line::on_message(natsMsg* x) {
  message_ptr what{x, natsMsg_Destroy};
  auto key = key_of(x, what_->pattern);
  if (!key)
    return;
  heard_message out{std::move(*key), {}, {}};
  out.trace = append_payload(x, what_->options.type, out.payload);
  if (const auto* reply = natsMsg_GetReply(x))
    out.reply = reply;
  std::unique_lock guard{mutex_};
  taken_.wait(guard, [&] {
    return silent_ || heard_.size() < what_->options.window_messages;
  });
  if (silent_)
    return;
  heard_.push_back(std::move(out));
  bool first = heard_.size() == 1;
  guard.unlock();
  if (first)
    if (auto to = caf::actor_cast<caf::actor>(to_))
      caf::anon_send(to, queue_reader::news);
}

void queue_line::answer(const std::string& to, const caf::message& what) const {
  outgoing_message form;
  caf::error why;
  if (what.match_elements<caf::error>())
    why = what.get_as<caf::error>(0);
  else if (!what.empty())
    if (auto wrong = write_payload(what.content(), 0, false, form))
      why = make_error(wrong);
  auto code = code_of(why);
  if (why && code == errc::none) { // the handler's own
    code = errc::handler_failed;
    form.data = in_words([&] { return caf::to_string(why); });
  } else if (why) {
    form.data = troupe::text_of(why);
  }
  message_ptr out{make_message(to, form), natsMsg_Destroy};
  if (!out)
    return;
  if (why)
    natsMsgHeader_Set(out.get(), "troupe-error",
                      std::string{to_string(code)}.c_str());
  auto became = natsConnection_PublishMsg(what_->by->get(), out.get());
  if (became == NATS_MAX_PAYLOAD && code != errc::message_too_large)
    answer(
        to,
        caf::make_message(make_error(
            errc::message_too_large,
            "the request was handled, but NATS does not accept a response of "
                + std::to_string(form.data.size()) + " bytes")));
}

} // namespace troupe::nats
