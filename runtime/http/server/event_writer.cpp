#include <troupe/runtime/http/server/event_writer.hpp>

#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/server/stream_writer.hpp>

namespace troupe::http {

namespace {

class event_writer final : public stream_writer {
public:
  event_writer(lent_connection connection, event_stream events, framing how)
      : stream_writer(std::move(connection), how), events_(events) {}

private:
  void subscribe(std::function<void()> wake) override {
    subscription_ = lent().core->api().backend().on_events(events_.sequence,
                                                           std::move(wake));
  }

  piece next() override {
    auto page = lent().core->api().backend().events(
        events_.sequence, events_.since,
        lent().core->settings().events_per_write_max);
    // Checked last, so that no event after a change of the roles is sent.
    auto who = lent().identify();
    if (!who || who->refusal(role::read, ""))
      return last_piece();
    piece out;
    if (page.gap) {
      out.text = to_line(page.gap->row());
      events_.since = page.gap->last;
    }
    for (auto& event : page.events) {
      redact(*who, event);
      out.text += to_line(event);
      events_.since = event.seq;
    }
    if (out.text.empty())
      return follows() ? out : last_piece();
    is_line_open_ = false;
    return out;
  }

  // Readers parse each line, so it must add none.
  std::string heartbeat() override {
    is_line_open_ = true;
    return " ";
  }

  // Nor may a line of only spaces be the last.
  piece last_piece() const {
    event_row end{.seq = events_.since, .kind = "end"};
    return {is_line_open_ ? to_line(end) : "", true};
  }

  event_stream events_;
  std::shared_ptr<void> subscription_;
  bool is_line_open_ = false;
};

} // namespace

std::shared_ptr<long_response> write_events(lent_connection connection,
                                            event_stream events,
                                            unsigned http_version,
                                            bool keeps_alive) {
  auto writer = std::make_shared<event_writer>(
      std::move(connection), events,
      stream_writer::framing{.content_type = "application/x-ndjson",
                             .http_version = http_version,
                             .is_chunked = http_version >= 11,
                             .keeps_alive = keeps_alive,
                             .follows = events.follow});
  writer->start();
  return writer;
}

} // namespace troupe::http
