#include <troupe/runtime/http/server/state_writer.hpp>

#include <netinet/tcp.h>

#include <mutex>
#include <utility>

#include <troupe/runtime/http/gateway/memory_account.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/http/server/stream_writer.hpp>

namespace troupe::http {

namespace {

std::string state_event(const std::string& type,
                        const entities::watched_state& state) {
  auto [text, remark] = proto_to_json(type, state.bytes);
  json rest{{"type", type}, {"stored", state.stored}};
  if (!remark.empty())
    rest["detail"] = remark;
  return "data: {\"message\":" + text.value_or("null") + ','
         + to_text(rest).substr(1) + "\n\n";
}

class state_writer final : public stream_writer {
public:
  state_writer(lent_connection connection, state_stream entity)
      : stream_writer(std::move(connection), {"text/event-stream"}),
        entity_(std::move(entity)),
        memory_(lent().core->open_client_account()) {}

private:
  /// Only an error can replace a state that has not been taken.
  struct inbox {
    std::mutex mutex;
    entities::watched_state_ptr latest;

    auto exchange(entities::watched_state_ptr next) {
      std::lock_guard guard{mutex};
      return std::exchange(latest, std::move(next));
    }
  };
  enum class progress { new_stream, awaits_state, has_written_state };

  void subscribe(std::function<void()> wake) override {
    // States that wait in the kernel cannot be skipped.
    int unsent_max = 16 * 1024;
    ::setsockopt(lent().stream->socket().native_handle(), IPPROTO_TCP,
                 TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
    watch_ = lent().core->api().backend().clients()->watch(
        entity_.region, entity_.key,
        [to = inbox_,
         wake = std::move(wake)](entities::watched_state_ptr state) {
          to->exchange(std::move(state));
          wake();
        });
  }

  piece next() override {
    memory_.release();
    auto before = std::exchange(progress_, progress::awaits_state);
    if (before == progress::new_stream)
      return {"retry: 500\n\n"};
    if (before == progress::has_written_state)
      watch_->resume();
    auto state = inbox_->exchange(nullptr);
    auto who = lent().identify();
    if (auto refusal =
            who ? who->refusal(role::data, entity_.region) : who.error())
      return end_event(*refusal);
    if (!state)
      return {entity_.reports_status && watch_->is_stale() != was_stale_
                  ? heartbeat()
                  : ""};
    if (state->code != errc::none)
      return end_event({to_api(state->code), state->bytes});
    auto event = state_event(entity_.state_type, *state);
    if (!memory_.grow(event.size()))
      return end_event(
          {api_errc::overloaded, "the node's buffers for clients are full"});
    progress_ = progress::has_written_state;
    return {std::move(event)};
  }

  std::string heartbeat() override {
    if (!entity_.reports_status)
      return ":\n\n";
    was_stale_ = watch_->is_stale();
    return "event: status\ndata: " + to_text(json{{"stale", was_stale_}})
           + "\n\n";
  }

  static piece end_event(const api_error& why) {
    return {"event: end\ndata: " + to_line(body_of(why)) + '\n', true};
  }

  const state_stream entity_;
  const std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
  memory_lease memory_;
  std::unique_ptr<entities::key_watch> watch_;
  progress progress_ = progress::new_stream;
  bool was_stale_ = false;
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
