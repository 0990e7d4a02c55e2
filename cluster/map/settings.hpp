#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe {

/// Time as the cluster counts it: CLOCK_BOOTTIME, which goes on while a process
/// is stopped or the machine sleeps. Only `runtime/` reads it.
using boot_time = std::chrono::nanoseconds;

/// Since 1970. A wall clock that shows an earlier time has not been set.
inline constexpr std::uint64_t year_2025_ms = 1'735'689'600'000;

/// The times and limits that decisions depend on. Nodes may differ in all of
/// them: each tells the leader how long its lease is.
struct cluster_settings {
  std::chrono::milliseconds tick{10};
  std::chrono::milliseconds heartbeat{100};
  std::chrono::milliseconds election_min{350};
  std::chrono::milliseconds election_max{700};
  /// How long a node may run its partitions after an echoed heartbeat was sent.
  std::chrono::milliseconds lease{1000};
  /// What the leader waits on top: at least 2 x clock-rate error x lease.
  std::chrono::milliseconds margin{100};
  /// What must be left of the lease when a message begins.
  std::chrono::milliseconds handler_budget{50};
  /// A step of a move that takes longer is driven again or rolled back.
  std::chrono::milliseconds move_step{5000};
  /// How long a stopping partition waits for its handlers and promises.
  std::chrono::milliseconds stop_deadline{10000};
  std::chrono::milliseconds drain{60000};
  /// No rebalancing before the last join or announced leave is this old.
  std::chrono::milliseconds stabilisation{1000};
  /// How long partitions wait for a node that announced a restart.
  std::chrono::milliseconds restart_grace{30000};
  /// The same when the whole cluster was stopped: its nodes may come back one
  /// after another.
  std::chrono::milliseconds rest_grace{600000};
  /// A node that has been down for so long is no member any more; started
  /// again, it joins as itself. 0: never.
  std::chrono::milliseconds forget_after{std::chrono::hours{72}};
  /// One of five voters keeps its vote for so long while it is down, unless
  /// another node can take it.
  std::chrono::milliseconds voter_grace{std::chrono::minutes{15}};
  /// How long routers wait for the goodbye of a node that left in order.
  std::chrono::milliseconds farewell{2000};
  /// How long partitions wait for a node that crashed.
  std::chrono::milliseconds crash_grace{0};
  /// How much longer, if its process only stands still: its machine goes on to
  /// acknowledge what it is sent.
  std::chrono::milliseconds slow_grace{5000};
  /// How long a router holds a message that has no deadline of its own. Longer
  /// than stop_deadline, so that a planned move loses none.
  std::chrono::milliseconds held_message{15000};
  /// How long a router waits for the answer to a fence once another owner runs:
  /// then what it sent to the last one is unknown. Shorter than held_message,
  /// so that what waits behind the fence is sent, not expired.
  std::chrono::milliseconds fence_deadline{3000};
  std::size_t hold_messages_max = 4096;        // per partition and node
  std::size_t hold_bytes_max = 8u << 20;       // per partition and node
  std::size_t hold_node_bytes_max = 64u << 20; // per node
  /// What a router sends to a partition elsewhere before it hears what became
  /// of the first: more is refused. A report comes each 100 ms, and each tick
  /// from a quarter of either on.
  std::size_t stream_messages_max = 65536;
  std::size_t stream_bytes_max = 16u << 20;
  /// Of this node's own senders, in a partition's mailbox: more is refused
  /// until half of it is done.
  std::size_t mailbox_messages_max = 65536;
  /// Of this node's own senders' messages of 1 KiB and more, as the last.
  std::size_t mailbox_bytes_max = 64u << 20;
  /// Of all senders, in all mailboxes of a node's partitions. When it is
  /// running out, each node sends a partition no more than what is left: see
  /// `queue_room`.
  std::size_t mailbox_node_bytes_max = 1u << 30;
  /// Of so many partitions without a keeper a heartbeat says what its disk has.
  /// Of other facts it tells 4,096 at most; the next goes on.
  std::uint32_t heartbeat_facts_max = 65536;
  std::uint32_t hop_limit = 3;
  /// Moves at a time, from or to one node. A partition is paused for as long as
  /// those that move with it take: with 256 a node is empty nearly twice as
  /// fast, and all pauses are more than twice as long. Where a node is emptied,
  /// one whose partition waits for answers does not count after a second.
  std::uint32_t moves_max = 64;
  std::uint32_t starts_max = 16384;          // starts at a time, by region
  std::uint32_t entry_partitions_max = 4096; // that one entry changes by name
  std::uint32_t quarantine_after = 3; // failed starts in a row, or crashes
  /// Answers of durable partitions wait so long for a disk elsewhere; then that
  /// is given up, where enough others are left.
  std::chrono::milliseconds keeper_patience{300};
  /// Of events that a node has sent to other disks. Its durable partitions
  /// begin no message until half of them are kept.
  std::size_t unkept_bytes_max = 64u << 20;
  /// A disk that is away for so long is replaced by another.
  std::chrono::milliseconds keeper_replaced_after{60000};
  std::size_t event_history = 4096; // events kept in the map
  std::size_t frame_bytes_max = 16u << 20;
  std::size_t key_bytes_max = 64u << 10;
  /// A state that moves travels in pieces, of at most half a frame.
  std::size_t state_piece_bytes = 256u << 10;
  /// Of all states on their way to one node; but of each a piece always is.
  std::size_t state_window_bytes = 4u << 20;
  std::uint64_t snapshot_every = 20000; // entries, or changes of partitions
  std::uint64_t keep_tail = 2000;       // entries kept for slow followers
  /// Durable partitions of a node that announces a restart move to others that
  /// keep them, and do not wait for it.
  bool restart_hands_over = false;
  /// A node reads all files of its logs so often, to find damage while other
  /// nodes can still mend it.
  std::chrono::milliseconds files_checked_every = std::chrono::hours{24};
  /// The process's memory limit in bytes. 0: that of its control group.
  std::size_t memory_limit = 0;
  /// Off for programs that recover from fatal signals, as an embedded JVM does.
  bool crash_reports = true;
  /// For durable entities: half caches records, and half goes to the store.
  std::size_t entity_memory = 256u << 20;
  /// For the IDs and replies that `partition::once` remembers on a node.
  std::size_t once_memory = 256u << 20;
  /// New durable regions do not start until a backup has been restored.
  bool await_restore = false;
  /// `health` reports a problem if the last backup is older. 0: never.
  std::chrono::milliseconds backup_age_max{0};
  /// Threads that serve HTTP and clients, and that read from other nodes.
  /// 0: one for every two processors, and one for every four.
  std::size_t http_threads = 0;
  std::size_t link_threads = 0;
  /// Calls to durable entities wait at most so long for concurrent ones, with
  /// which they then share frames and disk writes.
  std::chrono::milliseconds call_delay_max{4};
};

/// The same, with a shorter heartbeat where the usual one does not fit the
/// other times.
inline cluster_settings fitted(cluster_settings s) {
  if (s.heartbeat == cluster_settings{}.heartbeat)
    s.heartbeat =
        std::max(s.tick, std::min({s.heartbeat, s.election_min / 3,
                                   (s.lease - s.handler_budget) / 2}));
  return s;
}

/// Those of a node that runs, with what may change meanwhile as in `next`: how
/// the leader plans, how long it waits for nodes that are gone, and drains.
/// Rows of these options say `at_once` in runtime/options/option_table.cpp.
inline cluster_settings adjusted(cluster_settings running,
                                 const cluster_settings& next) {
  running.drain = next.drain;
  running.stabilisation = next.stabilisation;
  running.restart_grace = next.restart_grace;
  running.restart_hands_over = next.restart_hands_over;
  running.rest_grace = next.rest_grace;
  running.forget_after = next.forget_after;
  running.voter_grace = next.voter_grace;
  running.crash_grace = next.crash_grace;
  running.slow_grace = next.slow_grace;
  running.moves_max = next.moves_max;
  running.starts_max = next.starts_max;
  running.quarantine_after = next.quarantine_after;
  running.keeper_replaced_after = next.keeper_replaced_after;
  running.memory_limit = next.memory_limit;
  return running;
}

} // namespace troupe
