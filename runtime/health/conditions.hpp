#pragma once

#include <troupe/runtime/health/condition.hpp>

namespace troupe::health {

// Everything that troupe reports as wrong. Identifiers are permanent, because
// alerts select by them. The troubleshooting page is generated from this file.
#define TROUPE_CONDITION(id, level, what, remedy)                              \
  inline constexpr condition id {                                              \
#id, severity::level, what, remedy                                         \
  }

// -- membership ---------------------------------------------------------------

TROUPE_CONDITION(not_member, urgent, "{reason}", "{advice}");
TROUPE_CONDITION(no_leader, warning, "no leader is known right now",
                 "wait for the election");
TROUPE_CONDITION(no_quorum, urgent,
                 "no majority of the voters ({voters}) has been reachable "
                 "{since}: {effect}, and the state shown is {age}",
                 "{advice}");
TROUPE_CONDITION(
    too_few_voters, warning,
    "there are too few voters until {nodes} has caught up and become a voter",
    "wait, and do not remove any node until then");
TROUPE_CONDITION(
    no_spare_voter, warning,
    "the only running voters are {running}: one more failure loses the quorum",
    "start again: {missing}");
TROUPE_CONDITION(
    quorum_on_one_machine, warning,
    "machine {machine} has a majority of the voters ({voters}): its loss stops "
    "the cluster",
    "restart one of these nodes on another machine; on Kubernetes, delete its "
    "pod");
TROUPE_CONDITION(
    node_down, warning, "{node} is down",
    "start it again; if it is running, check that it can reach the leader; if "
    "it is permanently lost: troupectl remove {node}");
TROUPE_CONDITION(node_joining, warning,
                 "{node} was admitted, and is not up yet",
                 "wait; if this persists, check that the other nodes can reach "
                 "it at {address}");
TROUPE_CONDITION(node_suspected, warning, "{node} is not responding",
                 "check its process, machine and network");
TROUPE_CONDITION(node_not_readmitted, warning,
                 "{node} runs and has a link to {peer}, but the leader "
                 "{leader} has not marked it as up again",
                 "if this persists, check that the node and the leader can "
                 "reach each other; see their logs");
TROUPE_CONDITION(
    coordinator_stuck, urgent,
    "the coordinator thread has been stuck for {time}",
    "look for a blocking call in a placement strategy, and restart the node");
TROUPE_CONDITION(no_report, remark,
                 "no health report has arrived from {nodes} in time",
                 "ask each: troupectl --addr ADDRESS health");
TROUPE_CONDITION(more_conditions, warning, "{node} names {count} more",
                 "ask it: troupectl --addr ADDRESS health");

// -- network and access -------------------------------------------------------

TROUPE_CONDITION(link_down, urgent,
                 "{node} and {peer} are up, but have no link, and no other "
                 "node can relay: messages from "
                 "one to the partitions of the other cannot be delivered",
                 "their logs say why; check that each can reach the address "
                 "that the other advertises");
TROUPE_CONDITION(
    link_detoured, warning,
    "{node} and {peer} have no direct link, and communicate through {relay}",
    "check that each can reach the address that the other advertises, and keep "
    "{relay} running until then");
TROUPE_CONDITION(duplicate_node, warning,
                 "two processes have claimed to be the same node within the "
                 "last 90 s: a copy of a data directory was started",
                 "check the log of {node} for the address, and stop the copy: "
                 "it replaces the original node as soon as that node is down");
TROUPE_CONDITION(foreign_cluster, warning,
                 "a node of another cluster expects a member of its own at the "
                 "address of {node}",
                 "its log names the node: if both belonged to one cluster, two "
                 "clusters are now running, and one must be stopped");
TROUPE_CONDITION(
    network_corruption, remark,
    "corrupt network data reached {node} within the last 90 s, and was "
    "discarded",
    "find the sender in its log, and check the network between the two nodes");
TROUPE_CONDITION(port_open, remark, "anyone who can reach {port} can {action}",
                 "{advice}");
TROUPE_CONDITION(access_rules_invalid, warning,
                 "{node} keeps its previous HTTP access rules: {error}",
                 "{advice}");
TROUPE_CONDITION(certificate_invalid, warning,
                 "{node} keeps its previous certificate for {port}: {error}",
                 "correct the file; it is reloaded within ten seconds");
TROUPE_CONDITION(certificate_expiring, warning,
                 "the {certificate} of {node} expires on {date}",
                 "put a new certificate and key into {files}: the files are "
                 "reloaded within ten seconds");
TROUPE_CONDITION(
    certificate_expired, urgent,
    "the {certificate} of {node} expired on {date}: {peers} refuse it",
    certificate_expiring.remedy);

// -- partitions ---------------------------------------------------------------

TROUPE_CONDITION(
    starts_failed, warning,
    "{node} has failed to start {count} partitions of region {region}: {error}",
    "if it runs a new version, stop the rollout; other nodes now run these "
    "partitions");
TROUPE_CONDITION(starts_unreadable, warning, starts_failed.what,
                 "check its disk; other nodes now run these partitions");
TROUPE_CONDITION(
    partition_quarantined, urgent,
    "partition {partition} of region {region} failed to start too "
    "often{details}",
    "fix the cause, then: troupectl move {region} {partition} --to NODE");
TROUPE_CONDITION(partition_unreadable, urgent, partition_quarantined.what,
                 "if one of its in-sync replicas ({nodes}) is down, start that "
                 "node; otherwise fix the cause, then: troupectl move {region} "
                 "{partition} --to NODE");
TROUPE_CONDITION(
    more_quarantined, urgent,
    "{count} more partitions of region {region} failed to start too often",
    "fix the cause, then start them all: troupectl retry {region}");
TROUPE_CONDITION(
    partition_suspended, urgent,
    "partition {partition} of region {region} is suspended: {reason}",
    "when it may run again: troupectl resume {region} {partition}");
TROUPE_CONDITION(
    message_blocked, warning,
    "partition {partition} of region {region} blocks a message that has "
    "crashed two processes: {crash}",
    "that node's log names the key; outside feeds, all messages of that type "
    "and key fail; fix the code, then: troupectl resume {region} {partition}");
TROUPE_CONDITION(more_suspended, urgent,
                 "{count} more partitions of region {region} are suspended or "
                 "block a message",
                 "list them: troupectl partitions {region}");
TROUPE_CONDITION(
    handler_hangs, urgent,
    "partition {partition} of region {region} on {node} has been processing "
    "one message{key} for {time}: its other messages are waiting",
    "look for a call in its handler that blocks, unless the disk hangs too");
TROUPE_CONDITION(
    constructor_hangs, urgent,
    "a constructor of partition {partition} of region {region} on {node} has "
    "been running for {time}: no other partition can start there",
    "wait in on_start, not in a constructor");
TROUPE_CONDITION(
    hot_key, warning,
    "a single key is too hot for any node: it keeps partition {partition} of "
    "region {region} on {node} busy{key}",
    "moves and splits cannot help; spread its work over several keys, or "
    "shorten its handler; troupectl top --region {region} shows its load");
TROUPE_CONDITION(
    key_blocked, warning,
    "a handler{key} in partition {partition} of region {region} on {node} has "
    "been waiting for {time}, with {count} messages behind it",
    "check what it awaits, and give that a shorter timeout; a long poll "
    "belongs "
    "in the actor's `interleaves`");
TROUPE_CONDITION(
    move_postponed, warning,
    "a handler{key} in partition {partition} of region {region} on {node} has "
    "waited for longer than stop_deadline while the partition was to stop",
    "a move is retried, but a drain or restart ends the handler; check what it "
    "awaits");
TROUPE_CONDITION(
    partition_overloaded, warning,
    "{node} has refused {count} messages{key} to partition {partition} of "
    "region {region} as overloaded",
    "send less, shorten the handler, or spread the work over more keys and "
    "partitions");
TROUPE_CONDITION(
    handlers_throw, warning,
    "{count} handlers of region {region} on {node} have thrown lately, such as "
    "one{key} in partition {partition}",
    "read that node's log; if a new release is the cause, roll it back");
TROUPE_CONDITION(timers_fail, warning,
                 "{count} timers of region {region} on {node} fail repeatedly",
                 "read that node's log; they are retried until a release can "
                 "handle them");
TROUPE_CONDITION(timers_fall_behind, warning,
                 "{count} partitions of region {region} on {node} have not "
                 "caught up with their timers for 10 s",
                 "shorten their handlers, or spread their times");
TROUPE_CONDITION(
    asks_time_out, warning,
    "{count} asks of handlers on {node} to region {region} have timed out "
    "lately, such as one{key} in partition {partition}",
    "check what that region's handlers wait for, and that they keep their "
    "promises");
TROUPE_CONDITION(
    keys_deadlocked, warning,
    "{count} asks{key} to partition {partition} of region {region} on {node} "
    "have failed, because keys were waiting for each other",
    "the error names the keys; let them ask in one direction only, or use "
    "tell");
TROUPE_CONDITION(
    once_memory_full, warning,
    "{node} has refused {count} messages{key} to partition {partition} of "
    "region {region}, because it has no room for their IDs",
    "raise once_memory, or give once a shorter period");
TROUPE_CONDITION(
    turns_await_upgrade, remark,
    "on {node}, a handler of region {region} does not keep its key's other "
    "messages waiting before map level 17",
    "upgrade all nodes, then: troupectl upgrade finish");
TROUPE_CONDITION(region_degraded, urgent,
                 "region {region} runs on {node} without a lease: other nodes "
                 "may run it too",
                 "let the node reach a majority of the voters");
TROUPE_CONDITION(
    keys_differ, warning,
    "on {nodes} the named keys of region {region} differ from those on other "
    "nodes: some may be left out",
    "check that the program there names all keys and is up to date");
TROUPE_CONDITION(
    keys_outdated, warning,
    "the keys of region {region} cannot be updated on {node}: {error}",
    "the update is retried every second");

// -- placement ----------------------------------------------------------------

TROUPE_CONDITION(region_unannounced, warning,
                 "the map does not have these regions of {node} yet: {regions}",
                 "wait; if this persists, check the node's log");
TROUPE_CONDITION(region_refused, warning,
                 "{node} does not host region {region}: {cause}",
                 "change the program, and restart the node");
TROUPE_CONDITION(region_unhosted, warning,
                 "region {region} is not hosted by any node",
                 "start a node that hosts it; or, to delete all its data: "
                 "troupectl delete-region {region}");
TROUPE_CONDITION(
    roles_missing, warning,
    "no host of region {region} has its roles ({roles}): no partition can "
    "start",
    "start a host with these roles, or: troupectl region {region} --roles ''");
TROUPE_CONDITION(
    hosts_ineligible, urgent,
    "{count} partitions of region {region} have no owner: {reasons}",
    "start or undrain a node that may take them");
TROUPE_CONDITION(hosts_down, urgent,
                 "{count} partitions of region {region} have no owner: no "
                 "running node hosts the region",
                 "start {nodes}");
TROUPE_CONDITION(starts_queued, urgent,
                 "{count} partitions of region {region} have no owner yet",
                 "wait: other partitions are starting; if this persists: "
                 "troupectl events --region {region}");
TROUPE_CONDITION(no_owner, urgent,
                 "{count} partitions of region {region} have no owner",
                 "see why: troupectl events --region {region}");
TROUPE_CONDITION(
    no_complete_replica, urgent, no_owner.what,
    "see why: troupectl events --region {region}; if a replica's node was "
    "started without its events, or from an older backup, restore its newest "
    "disk; only if that disk is permanently lost, resume each partition from "
    "an older replica: troupectl move {region} {first} --to NODE "
    "--accept-loss; if there is no replica, use --empty");
TROUPE_CONDITION(
    data_on_absent_node, urgent,
    "{count} partitions of region {region} wait for the data that {node} has "
    "on its disk",
    "start {node}; only if that disk is permanently lost, resume each "
    "partition from an older replica: troupectl move {region} {first} --to "
    "NODE --accept-loss; if there is no replica, use --empty");
TROUPE_CONDITION(
    data_on_former_member, urgent,
    "{count} partitions of region {region} wait for the disk of a node that is "
    "no longer a member",
    "if the cluster was just recovered, repeat the recovery and pass that "
    "node's directory to --with; only if that disk is permanently lost, resume "
    "each partition from an older replica: troupectl move {region} {first} "
    "--to NODE --accept-loss; if there is no replica, use --empty");
TROUPE_CONDITION(
    owner_restarting, urgent,
    "{count} partitions of region {region} wait for the return of {node}",
    "start it; if it is permanently lost, {outcome} after: troupectl forget "
    "{node}");
TROUPE_CONDITION(affinity_unmet, warning,
                 "{count} partitions of region {region} run outside their "
                 "placement constraints: {reason}",
                 "start a node {that_matches}; they move there automatically");
TROUPE_CONDITION(parked_until_spill, urgent,
                 "{count} partitions of region {region} are parked: {reason}",
                 "start a node {that_matches}; {time} after they were parked, "
                 "any node may take them");
TROUPE_CONDITION(parked_without_spill, urgent, parked_until_spill.what,
                 "start a node {that_matches}, or let any node take them: "
                 "troupectl region {region} --spill 0s");

// -- replicas -----------------------------------------------------------------

TROUPE_CONDITION(
    no_replica_yet, warning,
    "{count} partitions of region {region} are starting, and are on no disk "
    "yet",
    "wait; if this persists, one of their start handlers is blocked");
TROUPE_CONDITION(
    replicas_catching_up, warning,
    "{count} partitions of region {region} are on fewer than {minimum} disks",
    "wait for the replicas to catch up, and do not remove any disk until then");
TROUPE_CONDITION(replica_hosts_down, warning,
                 "{count} partitions of region {region} are on fewer than "
                 "{minimum} disks: no other host runs",
                 "start another host, and do not remove any disk until its "
                 "replicas have caught up");
TROUPE_CONDITION(
    replica_hosts_ineligible, warning,
    "{count} partitions of region {region} are on fewer than {minimum} disks: "
    "{reasons}",
    "such nodes get no replicas: change that, or start another host");
TROUPE_CONDITION(
    replica_missing, warning,
    "{count} partitions of region {region} wait for another replica{on_nodes}",
    "do not remove any disk until then; if this persists although no node is "
    "restarting, a disk is slow or was full in the last ten minutes, or a link "
    "is down");
TROUPE_CONDITION(recovered_on_one_disk, warning,
                 "since the cluster's recovery, region {region} is on one disk",
                 "start the other nodes with empty directories; to stay with "
                 "one node, remove its option expect");
TROUPE_CONDITION(region_growing, remark,
                 "region {region} is growing, and {count} new partitions are "
                 "getting their replicas",
                 "do not remove any disk until then; to follow it: troupectl "
                 "region {region} --wait");
TROUPE_CONDITION(
    replicas_in_one_zone, warning,
    "{count} partitions of region {region} have all their replicas in one zone",
    "do not shut down a zone until the replicas are spread; if this persists, "
    "a disk is slow or a link is down");
TROUPE_CONDITION(drained_node_needed, warning,
                 "{count} partitions of region {region} could not commit "
                 "events without {node}",
                 "before it is stopped, start another node that hosts "
                 "{region}{alternative}");
TROUPE_CONDITION(
    commits_blocked, urgent,
    "{count} partitions of region {region} cannot commit events until {node} "
    "is back, or another node has replicated them",
    "start {node}, or another node that hosts {region}{alternative}");
TROUPE_CONDITION(
    replies_blocked, urgent,
    "replies of region {region} on {node} are waiting for the disk of {peer}",
    "check that the disk works and has free space, and that the two nodes can "
    "reach each other");

// -- disks and backups --------------------------------------------------------

TROUPE_CONDITION(
    disk_space_low, urgent,
    "free space is low on the disk of {node}: the node exits if it cannot "
    "write its log, and its partitions may fail to save their state at "
    "shutdown",
    "free disk space there: troupectl settings shows the directory");
TROUPE_CONDITION(
    peer_disk_full, warning, "free space is low on the disk of {node}",
    "free disk space there; until then durable partitions go to other nodes, "
    "and partitions that are written to have one replica fewer");
TROUPE_CONDITION(events_refused, urgent,
                 "{count} partitions of region {region} cannot persist events: "
                 "the disk of {node} has too little free space",
                 "free disk space there, {alternative}");
TROUPE_CONDITION(
    disk_hangs, urgent,
    "the disk of {node} has not completed a read or write for {time}",
    "check the disk: {directory}");
TROUPE_CONDITION(reads_slow, remark,
                 "reads from the entity store of {node} keep taking over 20 ms",
                 "check the disk, or raise entity_memory");
TROUPE_CONDITION(connections_refused, remark,
                 "{node} has run out of HTTP connections or file descriptors "
                 "in the last minute",
                 "use fewer connections or more nodes, and check ulimit -n");
TROUPE_CONDITION(disk_slow, warning,
                 "the disk of {node} is ten times slower than those of other "
                 "nodes, and delays the durable partitions that run there",
                 "move them to other nodes: troupectl drain {node}");
TROUPE_CONDITION(log_damaged, warning, "{node} cannot restart yet: {damage}",
                 "keep it running: it rewrites the data of that file if the "
                 "disk has free space");
TROUPE_CONDITION(replicas_unreadable, urgent,
                 "{node} cannot read {count} of its replicas of durable "
                 "partitions, and cannot restart: {damage}",
                 "do not stop any node: it restores them from other replicas "
                 "or from its actors; if this persists, check that all nodes "
                 "are running this release and that its disk has free space");
TROUPE_CONDITION(
    repair_needs_space, urgent,
    "{node} has no disk space for a repair, and cannot restart: {damage}",
    "do not stop it; make sure that its disk has {size} MiB free or more");
TROUPE_CONDITION(store_repairing, warning,
                 "{node} is repairing its entity store: {damage}",
                 "keep the other nodes running, and check the disk; the repair "
                 "needs as much free space as the store occupies");
TROUPE_CONDITION(
    store_incomplete, urgent,
    "the entity store of {node} was damaged or deleted, and lacks {count} "
    "partitions",
    "keep the other nodes running while it copies their replicas; if none has "
    "one, restore a backup, or copy the data directory and give them up: "
    "troupectl move REGION N --to NODE --empty");
TROUPE_CONDITION(store_stalled, urgent,
                 "entities on {node} refuse changes or delay them: {error}",
                 "check the disk of {directory}/entities; the store recovers "
                 "by itself once the cause has gone");
TROUPE_CONDITION(
    damage_repaired, remark,
    "{node} has repaired corruption within the last day: {damage}",
    "check for a failing disk, or a program that modifies its files");
TROUPE_CONDITION(restore_awaited, urgent,
                 "region {region} awaits the restore of a backup",
                 "unless a restore is running: troupectl backup restore DIR");
TROUPE_CONDITION(no_backup, warning, "the cluster has no backup",
                 "for a new one: troupectl backup create DIR");
TROUPE_CONDITION(last_backup, remark,
                 "the last backup is {hours} h {minutes} min old",
                 no_backup.remedy);
TROUPE_CONDITION(
    backup_impossible, warning, "no backup can be made: {reason}",
    "bring back or repair a replica of that partition, or delete its region");
TROUPE_CONDITION(backup_overdue, warning, last_backup.what, no_backup.remedy);

// -- memory and clocks --------------------------------------------------------

TROUPE_CONDITION(memory_high, warning,
                 "{node} uses over {percent} % of its memory limit of {size} "
                 "MiB, and starts no more partitions",
                 "add a node, or raise the memory limit");
TROUPE_CONDITION(no_spare_memory, remark,
                 "the cluster could not absorb the loss of {node}: the other "
                 "nodes lack the memory for its partitions",
                 memory_high.remedy);
TROUPE_CONDITION(clock_wrong, warning,
                 "the clock of {node} is {offset} the cluster time",
                 "check the time synchronization of its machine; the node uses "
                 "the cluster time, not its own");
TROUPE_CONDITION(
    clock_corrected, remark,
    "the clock of {node} agrees again, but was {offset} the cluster time",
    clock_wrong.remedy);
TROUPE_CONDITION(cluster_time_jumped, remark,
                 "the cluster time on {node} has jumped {direction} by {time}",
                 "it follows the majority of the voters' clocks; if it was "
                 "wrong, timers and idempotency keys may have ended early");

// -- entities -----------------------------------------------------------------

TROUPE_CONDITION(messages_parked, urgent,
                 "on {node}, region {region} has parked messages for {count} "
                 "of its entities",
                 "list them with: troupectl entities {region} --parked");
TROUPE_CONDITION(
    partition_large, urgent,
    "on {node}, a partition of region {region} holds {size} of at most {limit} "
    "MiB",
    "split its partitions: troupectl region {region} --partitions N");
TROUPE_CONDITION(messages_stalled, urgent,
                 "on {node}, messages to region {region} have been waiting for "
                 "over 30 s ({error})",
                 "check that its partitions run; the messages are retried");
TROUPE_CONDITION(
    effect_unfinished, urgent,
    "on {node}, an effect {target} has been unfinished for over 30 s",
    "the node's log shows its errors; it is retried");
TROUPE_CONDITION(
    message_unfinished, urgent,
    "on {node}, a message to {target} has been unfinished for over 30 s",
    effect_unfinished.remedy);
TROUPE_CONDITION(job_stalled, urgent,
                 "on {node}, a job {target} of region {region} has made no "
                 "progress for {time}, and waits for {cause}",
                 "it continues when the cause is removed, which is a rollback "
                 "if its replay differs; see it with: troupectl pending "
                 "{region}");
TROUPE_CONDITION(
    messages_overdue, warning,
    "on {node}, a message of region {region} has been waiting for {time}",
    "find the cause with: troupectl pending {region}");
TROUPE_CONDITION(timers_overdue, warning,
                 "on {node}, a timer of region {region} is overdue by {time}",
                 messages_overdue.remedy);
TROUPE_CONDITION(
    effects_overdue, warning,
    "on {node}, an effect of region {region} has been waiting for {time}",
    messages_overdue.remedy);
TROUPE_CONDITION(backlog_full, urgent,
                 "on {node}, a key of region {region} has a backlog of {size} "
                 "KiB, and backpressure starts at {limit} KiB",
                 messages_overdue.remedy);
TROUPE_CONDITION(partitions_congested, urgent,
                 "on {node}, the backlogs of region {region} cause "
                 "backpressure in {count} of its partitions",
                 messages_overdue.remedy);
TROUPE_CONDITION(
    objects_unreadable, urgent,
    "on {node}, the program cannot load the objects of {count} entities of "
    "region {region}, so their handlers fail",
    "run a release that has an apply for each stored event and knows all their "
    "fields; or else import or erase these entities");
TROUPE_CONDITION(
    objects_degraded, warning,
    "on {node}, the objects of {count} entities of region {region} are slow or "
    "too large",
    "reject before persist, and use undos in transactions; raise "
    "entity_memory, "
    "or divide the object among several keys; correct a load or save that "
    "fails or hangs");
TROUPE_CONDITION(
    reply_quota_reached, urgent,
    "on {node}, region {region} refuses new idempotency keys for {count} of "
    "its entities, whose recorded replies have reached the quota",
    "use smaller replies or fewer idempotency keys per entity; space is freed "
    "as they expire");
TROUPE_CONDITION(
    mirror_lagging, urgent,
    "on {node}, mirror {target} of region {region} is {time} "
    "behind, with {count} keys unsent",
    "check its destination; if troupectl views {region} shows no error, the "
    "mirror's function hangs or is slow; calls are not affected, and it "
    "catches up once the destination takes its rows");
TROUPE_CONDITION(
    mirror_rows_refused, warning,
    "on {node}, the destination of mirror {target} of region {region} refuses "
    "{count} rows",
    "correct the entities or the destination; troupectl views {region} lists "
    "them, and its options --retry {target} and --skip {target} end the wait");
TROUPE_CONDITION(
    mirror_stale, warning,
    "on {node}, mirror {target} of region {region} is stale: its destination "
    "may have other data than the cluster",
    "troupectl views {region} shows its reload, which begins by itself; after "
    "a restore with --hold, add --rebuild {target}, and if the destination may "
    "belong to another owner, also --take-over");
TROUPE_CONDITION(
    view_missing, urgent,
    "{count} partitions of region {region} have lacked the {kind} {target} for "
    "{time}",
    "continue the rollout until every host of the region declares it, or "
    "repeat the command that began a migration; or remove it from the program, "
    "then: troupectl views {region} --drop {target}");
TROUPE_CONDITION(
    migration_stalled, warning,
    "on {node}, migration {target} of region {region} cannot continue",
    "correct the handler or the entity, and it continues; or end it: troupectl "
    "views {region} --drop {target}");
TROUPE_CONDITION(view_undeclared, remark,
                 "on {node}, region {region} maintains the view {target}, "
                 "which the program does not declare",
                 "unless an upgrade is under way, remove it: troupectl views "
                 "{region} --drop {target}");
TROUPE_CONDITION(entities_held, urgent,
                 "on {node}, transactions have held {count} entities of region "
                 "{region} for over 5 s",
                 "they finish once all their partitions run, unless data was "
                 "lost; list them with: troupectl entities {region} --held");
TROUPE_CONDITION(receipts_overdue, urgent,
                 "on {node}, {count} steps with an undo in region {region} "
                 "have waited over 5 s for their transaction's outcome",
                 "they finish once all their partitions run, unless data was "
                 "lost; list them with: troupectl entities {region} --held");
TROUPE_CONDITION(
    program_mistake, remark,
    "on {node}, entity type {region} probably has a bug: {mistakes}",
    "correct the program");
TROUPE_CONDITION(work_paused, remark,
                 "on {node}, region {region} has paused work",
                 "list the pauses with: troupectl pending {region}");

// -- feeds and outlets --------------------------------------------------------

TROUPE_CONDITION(
    feed_unreadable, urgent,
    "stream '{stream}' for region '{region}' cannot be read: {error}",
    "reading is retried every few seconds");
TROUPE_CONDITION(feed_paused, remark,
                 "stream '{stream}' for region '{region}' is paused",
                 "resume it: troupectl feed resume {region} {stream}");
TROUPE_CONDITION(feed_blocked, urgent,
                 "stream '{stream}' for region '{region}' is blocked in "
                 "{count} partitions, first by message {number}: {error}",
                 "{advice}: troupectl feed skip {region} {stream} {numbers}");
TROUPE_CONDITION(outlet_delayed, urgent,
                 "{count} messages wait in the outlet to '{target}' on {node}, "
                 "for {time}: {error}",
                 "check that NATS is running, and has a stream with that "
                 "subject and free space");
TROUPE_CONDITION(
    outlet_lost, warning,
    "the outlet to '{target}' on {node} lost a message {time} ago: {error}",
    "troupe_outlet_lost_total in /metrics says how many");

#undef TROUPE_CONDITION

} // namespace troupe::health
