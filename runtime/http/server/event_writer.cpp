#include <troupe/runtime/http/server/event_writer.hpp>

#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/http/server/stream_writer.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::http {

namespace {

/// How long a list of events waits to learn whether its node is merely behind.
constexpr std::chrono::seconds confirmation_limit{3};

const char* cause_of_restart(event_sequence sequence) {
  return sequence == event_sequence::local
             ? "the node was started again, and counts from 1"
             : "the position is from another cluster, as after a restore; this "
               "one counts from 1";
}

class event_writer final : public stream_writer {
public:
  event_writer(lent_connection connection, event_stream events, framing how)
      : stream_writer(std::move(connection), how), events_(std::move(events)) {}

private:
  void subscribe(std::function<void()> wake) override {
    subscription_ = lent().core->api().backend().on_events(events_.sequence,
                                                           std::move(wake));
  }

  // A number beyond the end may come from a node that is ahead of this one.
  bool is_foreign(const event_position& end) const {
    if (!events_.history.empty() && !end.history.empty()
        && events_.history != end.history)
      return true;
    return events_.since > end.last && end.complete_until >= began_;
  }

  bool waits_for_more(const event_position& end) const {
    return follows()
           && (events_.follow
               || (events_.since > end.last
                   && boot_now() - began_ < confirmation_limit));
  }

  std::string line_of(event_row row) const {
    row.history = events_.history;
    return to_line(row);
  }

  piece next() override {
    auto& backend = lent().core->api().backend();
    auto end = backend.last_event(events_.sequence);
    bool restarts = is_foreign(end);
    auto page = backend.events(events_.sequence, restarts ? 0 : events_.since,
                               lent().core->settings().events_per_write_max);
    // Checked last, so that no event after a change of the roles is sent.
    auto who = lent().identify();
    if (!who || who->refusal(role::read, ""))
      return last_piece();
    piece out;
    if (!end.history.empty())
      events_.history = end.history;
    if (restarts || page.gap) {
      events_.since = page.gap ? page.gap->last : 0;
      out.text = line_of(
          restarts ? event_row{.seq = events_.since,
                               .kind = "gap",
                               .cause = cause_of_restart(events_.sequence)}
                   : page.gap->row());
    }
    for (auto& event : page.events) {
      redact(*who, event);
      events_.since = event.seq;
      out.text += line_of(std::move(event));
    }
    if (out.text.empty())
      return waits_for_more(end) ? out : last_piece();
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
    return {is_line_open_ ? line_of(end) : "", true};
  }

  event_stream events_;
  const std::chrono::nanoseconds began_ = boot_now();
  std::shared_ptr<void> subscription_;
  bool is_line_open_ = false;
};

} // namespace

std::shared_ptr<long_response> write_events(lent_connection connection,
                                            event_stream events,
                                            unsigned http_version,
                                            bool keeps_alive) {
  auto end = connection.core->api().backend().last_event(events.sequence);
  bool may_wait = !events.follow && events.since > end.last
                  && end.complete_until < boot_now();
  auto writer = std::make_shared<event_writer>(
      std::move(connection), events,
      stream_writer::framing{.content_type = "application/x-ndjson",
                             .http_version = http_version,
                             .is_chunked = http_version >= 11,
                             .keeps_alive = keeps_alive && !may_wait,
                             .follows = events.follow || may_wait});
  writer->start();
  return writer;
}

} // namespace troupe::http
