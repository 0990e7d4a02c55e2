#include <troupe/runtime/node/telemetry/event_lines.hpp>

#include <optional>
#include <utility>

#include <troupe/cluster/map/cause.hpp>
#include <troupe/cluster/map/wishes.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/json/message_writer.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/telemetry/event_rows.hpp>

namespace troupe {

namespace {

using spdlog::level::level_enum;

constexpr boot_time together = std::chrono::milliseconds{500};

// What a node's end does to partitions is news each time; what their handlers
// and senders do may go on for ever.
boot_time pause_after(proto::EventKind kind) {
  bool of_nodes = kind == proto::EVENT_KIND_STATE_LOST
                  || kind == proto::EVENT_KIND_PARTITION_PARKED
                  || kind == proto::EVENT_KIND_PARTITION_ASSIGNED;
  return of_nodes ? std::chrono::seconds{5} : std::chrono::seconds{60};
}

std::string in_quotes(const std::string& x) {
  return "'" + for_people(x) + "'";
}

std::string more(const std::string& x) {
  return x.empty() ? "" : ": " + for_people(x);
}

std::string seconds(std::uint64_t us) {
  return seconds_of(std::chrono::microseconds{us});
}

std::string partition_in(const proto::Event& x) {
  return "region " + in_quotes(x.region()) + ", partition "
         + std::to_string(x.partition());
}

log_line of_down(const std::string& node, const proto::Event& x) {
  auto cause = cause_of(x.cause());
  if (cause == cause_kind::silent)
    return {level_enum::warn,
            node
                + " is lost: no heartbeat for longer than its lease; unless it "
                  "announced a restart, its partitions start elsewhere without "
                  "their unsaved state"};
  bool planned = cause == cause_kind::stopped || cause == cause_kind::restarted
                 || cause == cause_kind::forgotten;
  return {planned ? level_enum::info : level_enum::warn,
          node + " is down" + more(x.cause())};
}

// Of a node, a region or the cluster. None: it is no news for people.
std::optional<log_line> line_of(const proto::Event& x) {
  auto node = for_people(x.node_name());
  switch (x.kind()) {
  case proto::EVENT_KIND_NODE_JOINED:
    return log_line{level_enum::info, node + " is a new node"};
  case proto::EVENT_KIND_NODE_UP:
    return log_line{level_enum::info, node + " is up" + more(x.cause())};
  case proto::EVENT_KIND_NODE_DOWN:
    return of_down(node, x);
  case proto::EVENT_KIND_NODE_LEFT:
    return log_line{level_enum::info, node + " is no longer a member"};
  case proto::EVENT_KIND_NODE_INTENT:
    return log_line{level_enum::info,
                    node
                        + (x.text() == "drain"     ? " is draining"
                           : x.text() == "restart" ? " is about to restart"
                                                   : " is no longer leaving")
                        + more(x.cause())};
  case proto::EVENT_KIND_LEADER_CHANGED:
    return log_line{level_enum::info, node + " leads, " + for_people(x.text())};
  case proto::EVENT_KIND_REGION_ANNOUNCED:
  case proto::EVENT_KIND_REGION_CONFIGURED:
    return log_line{level_enum::info,
                    "region " + in_quotes(x.region()) + more(x.text())};
  case proto::EVENT_KIND_REGION_DELETED:
    return log_line{level_enum::info, "region " + in_quotes(x.region())
                                          + " is deleted" + more(x.cause())};
  case proto::EVENT_KIND_LEVEL_RAISED:
    return log_line{level_enum::info,
                    "the cluster feature version (map level) was raised"
                        + more(x.text())};
  case proto::EVENT_KIND_REFUSED:
    return log_line{level_enum::warn, "region " + in_quotes(x.region())
                                          + " is refused" + more(x.text())};
  case proto::EVENT_KIND_DEGRADED:
    return log_line{level_enum::warn,
                    "region " + in_quotes(x.region())
                        + " has been running without a lease " + "for "
                        + seconds(x.duration_us())
                        + ": other nodes may be running it too"};
  case proto::EVENT_KIND_RESTORED:
    return log_line{level_enum::info, "region " + in_quotes(x.region())
                                          + " ran without a lease for "
                                          + seconds(x.duration_us())
                                          + more(x.cause())};
  case proto::EVENT_KIND_BLOCKED:
    return log_line{level_enum::warn,
                    "region " + in_quotes(x.region())
                        + ": replies are waiting for the disk of "
                        + for_people(x.to_name())
                        + ", without which too few replicas remain: make sure "
                          "that node is running, or start another host"};
  case proto::EVENT_KIND_UNBLOCKED:
    return log_line{level_enum::info,
                    "region " + in_quotes(x.region())
                        + ": replies are no longer waiting for "
                        + for_people(x.to_name())};
  case proto::EVENT_KIND_STRANDED:
    return log_line{level_enum::err,
                    "region " + in_quotes(x.region()) + more(x.text())
                        + "; 'troupectl health' says what to do"};
  case proto::EVENT_KIND_STATE_LOST:
    return log_line{level_enum::warn, partition_in(x)
                                          + " has lost its newest events"
                                          + more(x.text())};
  case proto::EVENT_KIND_OVERRUN:
    return log_line{level_enum::warn,
                    partition_in(x) + ": " + for_people(x.text()) + ", "
                        + seconds(x.duration_us())
                        + " ago: look for a blocking call in it"};
  case proto::EVENT_KIND_QUARANTINED:
    return log_line{
        level_enum::err,
        partition_in(x) + " failed to start too often, and is quarantined"
            + more(x.cause()) + "; fix the cause, then: troupectl move "
            + for_people(x.region()) + " " + std::to_string(x.partition())
            + " --to NODE"};
  case proto::EVENT_KIND_PARTITION_CRASHED:
    return log_line{
        level_enum::err,
        partition_in(x) + " has crashed " + node + more(x.text())
            + (x.cause().empty() ? "" : "; the message is now blocked")};
  case proto::EVENT_KIND_PARTITION_SUSPENDED:
    return log_line{level_enum::warn,
                    partition_in(x) + " is suspended" + more(x.cause())};
  case proto::EVENT_KIND_PARTITION_RESUMED:
    return log_line{level_enum::info,
                    partition_in(x) + " is resumed" + more(x.cause())};
  case proto::EVENT_KIND_MOVE_POSTPONED:
    if (x.text().empty())
      return std::nullopt;
    return log_line{level_enum::warn,
                    partition_in(x) + " stays on " + node
                        + " for now: its move gives way to the waiting handler "
                          "of "
                        + for_people(x.text())};
  case proto::EVENT_KIND_SPLIT_ABORTED:
    return log_line{level_enum::warn,
                    partition_in(x)
                        + " starts its split again: " + for_people(x.text())};
  case proto::EVENT_KIND_SPLIT_FINISHED:
    return log_line{level_enum::info,
                    partition_in(x) + " has split " + for_people(x.text())};
  case proto::EVENT_KIND_PLAN_MADE:
    if (!x.text().contains(" moves, "))
      return log_line{level_enum::warn, "region " + in_quotes(x.region())
                                            + " has no plan" + more(x.text())};
    return std::nullopt;
  default:
    return std::nullopt;
  }
}

// Of partitions, of which many share a fate.
std::optional<log_line> line_of(proto::EventKind kind,
                                const std::string& region,
                                const std::string& cause, std::uint64_t count,
                                const std::string& last) {
  auto some = std::to_string(count);
  auto of = " of region " + in_quotes(region);
  if (kind == proto::EVENT_KIND_STATE_LOST)
    return log_line{level_enum::warn,
                    some + (count == 1 ? " partition" : " partitions") + of
                        + " restarted empty: their state is gone"};
  if (kind == proto::EVENT_KIND_PARTITION_ASSIGNED)
    return log_line{level_enum::warn,
                    some + (count == 1 ? " partition" : " partitions") + of
                        + " start again: their owner's process was lost"};
  if (kind == proto::EVENT_KIND_PARTITION_PARKED)
    return log_line{
        level_enum::warn,
        some + (count == 1 ? " partition" : " partitions") + of
            + " waiting for a suitable node: see 'troupectl health'"};
  if (kind == proto::EVENT_KIND_PARTITION_FAILED)
    return log_line{level_enum::warn,
                    some + (count == 1 ? " failure" : " failures")
                        + " in partitions" + of + ", the last" + more(last)};
  if (kind == proto::EVENT_KIND_DEAD_LETTER)
    return log_line{level_enum::warn,
                    some + (count == 1 ? " message" : " messages")
                        + " to region " + in_quotes(region)
                        + " could not be delivered" + more(cause)
                        + (cause == "quarantined" ? " or suspended" : "")};
  return std::nullopt;
}

log_line with_event(log_line line, const proto::Event& event) {
  if (logs_json())
    line.event = http::to_line(to_row(event));
  return line;
}

} // namespace

void event_lines::add(const proto::Event& event, boot_time now) {
  switch (event.kind()) {
  case proto::EVENT_KIND_PARTITION_FAILED:
    if (event.local()) // the failure has a line of its own
      return;
    return add_to(event, now);
  case proto::EVENT_KIND_PARTITION_ASSIGNED:
    if (cause_of(event.cause()) != cause_kind::owner_lost)
      return;
    return add_to(event, now);
  case proto::EVENT_KIND_PARTITION_PARKED:
    if (event.text().ends_with(wished_elsewhere)) // other processes run them
      return;
    return add_to(event, now);
  case proto::EVENT_KIND_DEAD_LETTER:
    return add_to(event, now);
  case proto::EVENT_KIND_STATE_LOST:
    if (event.text().empty()) // all of it
      return add_to(event, now);
    [[fallthrough]];
  default:
    if (auto line = line_of(event))
      lines_.push_back(with_event(std::move(*line), event));
  }
}

void event_lines::add_to(const proto::Event& event, boot_time now) {
  bool letter = event.kind() == proto::EVENT_KIND_DEAD_LETTER;
  auto& some = many_[{event.kind(), event.region(),
                      letter ? event.cause() : std::string{}}];
  if (some.count++ == 0)
    some.since = now;
  some.last = event;
  if (letter)
    some.last.clear_text(); // it has a key
}

std::vector<log_line> event_lines::take(boot_time now, bool all) {
  for (auto i = many_.begin(); i != many_.end();) {
    auto& [subject, some] = *i;
    auto& [kind, region, cause] = subject;
    bool quiet =
        some.told_at == boot_time{0} || now - some.told_at >= pause_after(kind);
    if (some.count == 0 && quiet) {
      i = many_.erase(i);
      continue;
    }
    ++i;
    if (some.count == 0 || (!all && (!quiet || now - some.since < together)))
      continue;
    if (auto line =
            line_of(kind, region, cause, some.count, some.last.cause())) {
      if (auto waited = now - some.since; waited > 2 * together)
        line->text += "; the first " + seconds_of(waited) + " ago";
      lines_.push_back(with_event(std::move(*line), some.last));
    }
    some.count = 0;
    some.told_at = now;
  }
  return std::exchange(lines_, {});
}

} // namespace troupe
