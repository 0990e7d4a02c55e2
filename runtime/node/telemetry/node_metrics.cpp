#include <troupe/runtime/node/telemetry/node_metrics.hpp>

#include <algorithm>

#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

node_metrics::node_metrics(metrics::registry& to, plane_counters& messages,
                           const map_mirror& map, const own_identity& self) {
  auto gauge = [&](const char* name, const char* help,
                   std::function<double()> read) {
    gauges_.push_back(to.computed(name, help, std::move(read)));
  };
  auto count = [&](const char* name, const char* help, const auto& value) {
    gauge(name, help,
          [&value] { return static_cast<double>(std::uint64_t{value}); });
  };
  count("troupe_messages_accepted_total",
        "Messages submitted to local routers.", messages.accepted);
  count("troupe_messages_delivered_total",
        "Messages delivered to local mailboxes.", messages.delivered);
  count("troupe_messages_processed_total",
        "Messages processed by local partitions.", messages.processed);
  count("troupe_messages_answered_total", "Replies sent by local partitions.",
        messages.answered);
  count("troupe_messages_sent_total", "Messages sent to other nodes.",
        messages.sent);
  count("troupe_messages_returned_total",
        "Messages returned unprocessed by other nodes.", messages.returned);
  for (auto why :
       {errc::malformed_message, errc::unknown_type,
        errc::partition_out_of_range, errc::key_too_long,
        errc::message_too_large, errc::overloaded, errc::expired,
        errc::no_owner, errc::moved, errc::outcome_unknown, errc::hop_limit,
        errc::deadlock, errc::stopping, errc::quarantined, errc::not_owner,
        errc::wrong_state, errc::no_quorum}) {
    auto& value = messages.dropped[static_cast<std::size_t>(why)];
    gauges_.push_back(to.computed(
        "troupe_messages_dropped_total", "Messages dropped as dead letters.",
        [&value] { return static_cast<double>(value.load()); },
        {{"reason", std::string{to_string(why)}}}));
  }
  gauge("troupe_messages_settled",
        "Accepted messages that were processed on any node or dropped.",
        [&messages] { return static_cast<double>(messages.settled()); });
  count("troupe_messages_unknown_total",
        "Messages with an unknown outcome because the owner was lost.",
        messages.unknown);
  count("troupe_messages_held", "Messages waiting for an owner.",
        messages.held);
  count("troupe_held_bytes", "Bytes of messages waiting for an owner.",
        messages.held_bytes);
  gauge("troupe_mailbox_bytes", "Estimated bytes in partition mailboxes.",
        [&messages] { return static_cast<double>(messages.mailbox_bytes()); });
  gauge("troupe_log_lines_dropped_total",
        "Log lines dropped because standard error was not being read.",
        [] { return static_cast<double>(dropped_lines()); });
  gauge("troupe_map_version", "Raft index of this node's shard map.",
        [&map] { return static_cast<double>(map.state().version.value); });
  gauge("troupe_leader", "1 if this node is the leader.", [&map, &self] {
    auto leader = map.state().leadership.leader;
    return leader && leader == self.copy().node ? 1.0 : 0.0;
  });
  gauge("troupe_lease_seconds", "Time left on this node's lease.", [&map] {
    std::chrono::duration<double> left = map.state().lease_end - boot_now();
    return std::max(0.0, left.count());
  });
  gauge("troupe_degraded_seconds",
        "Time that partitions have been running without a lease, or 0.",
        [&map] {
          auto since = map.state().degraded_since;
          std::chrono::duration<double> out = boot_now() - since;
          return since == boot_time{0} ? 0.0 : out.count();
        });
  gauge("troupe_partitions_owned", "Partitions owned by this node.",
        [&map, &self] {
          double sum = 0;
          auto all = map.owned();
          for (auto& [region, n] : all[self.copy().node])
            sum += n;
          return sum;
        });
  gauges_.push_back(
      to.computed("troupe_build_info", "Always 1; the label gives the version.",
                  [] { return 1.0; }, {{"version", std::string{version()}}}));
}

} // namespace troupe
