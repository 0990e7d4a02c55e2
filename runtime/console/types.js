// Generated from runtime/management by test/docs/reference.py.

/**
 * @typedef {{step_ms:number, points:ActivityPoint[], regions:RegionActivity[],
 *   nodes:NodeActivity[], types?:TypeActivity[]}} Activity
 * @typedef {{time_ms:number, calls_per_second:number, errors_per_second:number, p50_ms:number|null,
 *   p99_ms:number|null}} ActivityPoint
 * @typedef {{name:string, roles:string[], send:string[], data:string[]}} Caller
 * @typedef {{seq:number, event:string, time_ms?:number, region?:string, partition?:number,
 *   epoch?:number, node?:string, from?:string, to?:string, cause?:string, duration_ms?:number,
 *   move_ms?:number, detail?:string, message_type?:string, history?:string, first?:number,
 *   last?:number, lost?:number}} ClusterEvent
 * @typedef {{key:string, waited_ms:number}} ContendedEntity
 * @typedef {{region:string, level:string, seconds:number}} Degraded
 * @typedef {{}} Empty
 * @typedef {{stored:boolean, state:EntityItem, object?:EntityObject, maps:EntityMap[],
 *   timers:EntityItem[], effects:EntityItem[], parked:EntityItem[], parked_count:number,
 *   attempts:number, last_error:string|null, waiting_count?:number, unsent_count?:number,
 *   effect_count?:number, hold?:EntityHold, receipts?:EntityHold[], receipt_count?:number}} Entity
 * @typedef {{region:string, key:string}} EntityAddress
 * @typedef {{transaction:string, age_ms:number, entities:EntityAddress[], decision?:string,
 *   obstacle?:string, partial?:boolean}} EntityHold
 * @typedef {{name?:string, due_ms?:number, period_ms?:number, id?:string, number?:number,
 *   timer?:string|null, type:string, message:unknown, detail?:string, job?:Job}} EntityItem
 * @typedef {{name:string, type:string, size:number}} EntityMap
 * @typedef {{snapshot_bytes:number, event_bytes:number, memory_bytes:number}} EntityObject
 * @typedef {{keys:string[], next:string|null, missed?:number}} EntityPage
 * @typedef {{error:string, detail:string, hint:string, retry_after?:number,
 *   has_map?:boolean}} Error
 * @typedef {{region:string, partitions:number, failure:string}} FailedStarts
 * @typedef {{partition:number, number:number, tries:number, why:string}} FailingMessage
 * @typedef {{region:string, stream:string, state:string, why:string|null, reader?:string|null,
 *   position?:number, lag?:number, last?:number, oldest_s?:number|null, behind?:number,
 *   failing?:FailingMessage[]}} Feed
 * @typedef {{feeds:Feed[]}} FeedList
 * @typedef {{name:string, json_name:string, number:number, type:string, oneof?:string}} Field
 * @typedef {{partitions:number, target:number}} Growth
 * @typedef {{healthy:boolean, problems:Problem[], quorum:boolean, age_ms:number,
 *   has_map?:boolean}} Health
 * @typedef {{records:number}} Imported
 * @typedef {{name:string, fields:string[]}} Index
 * @typedef {{id:string, region:string, key:string, type:string, message:unknown, detail?:string,
 *   progress?:JobProgress}} Job
 * @typedef {{region:string, key:string, type:string, reply_type?:string, reply:unknown,
 *   rejection?:string, detail?:string}} JobCall
 * @typedef {{started_by:string, idle_ms:number, waits_for:string, error?:string,
 *   finished_count:number, finished:JobCall[], open:JobCall[]}} JobProgress
 * @typedef {{key:string, subscribers:number}} KeySubscribers
 * @typedef {{node:string, region:string, partition:number, trouble:string, messages:number,
 *   waited_ms:number, key?:string}} KeyTrouble
 * @typedef {{key:string, value:unknown, detail?:string}} KeyedValue
 * @typedef {{nodes:LoadRow[], partitions:LoadRow[], keys:LoadRow[], troubles:KeyTrouble[]}} Load
 * @typedef {{node:string|null, calls_per_second:number, busy:number, region?:string,
 *   partition?:number, stored_bytes?:number, key?:string}} LoadRow
 * @typedef {{accepted:number, settled:number, unknown:number, under_way:number, delivered:number,
 *   processed:number, answered:number, sent:number, returned:number, held:number,
 *   held_bytes:number, dropped:Record<string,number>}} MessageCounts
 * @typedef {{type:string, reply:string|null, read_only:boolean, procedure:boolean}} Method
 * @typedef {{region:string, partition:number, from:string|null, to:string|null, reason?:string,
 *   epoch?:number|null}} Move
 * @typedef {{region:string, partition:number, to:string, empty?:boolean,
 *   accept_loss?:boolean}} MoveRequest
 * @typedef {{id:number, name:string, incarnation:number, address:string, http:string,
 *   roles:string[], labels:Record<string,string>, weight:number, status:string, member:string|null,
 *   partitions:Record<string,number>, version:string, release?:number, reserved:boolean,
 *   failed_starts?:FailedStarts[]}} Node
 * @typedef {{node:string, cpu:number, calls_per_second:number, memory_bytes:number,
 *   memory_limit_bytes:number, disk_free_bytes:number, disk_bytes:number}} NodeActivity
 * @typedef {{node:string, status:string, partitions:number, begin_empty?:number,
 *   last_copies?:number}} NodeCommand
 * @typedef {{nodes:Node[], quorum:boolean, age_ms:number, has_map?:boolean}} NodeList
 * @typedef {{id:number, name:string, incarnation:number, address:string, http:string, role:string,
 *   status:string, roles:string[], labels:Record<string,string>, weight:number,
 *   uptime_s:number}} OwnNode
 * @typedef {{partition:number, owner:string|null, epoch:number|null, stage:string, next?:string,
 *   weight?:number, quarantined?:boolean, suspended?:string, blocked?:string, failure?:string,
 *   state_on?:string, keepers?:string[], keepers_left?:string[], learner?:string, wants?:string,
 *   unmet?:string, parked?:boolean}} Partition
 * @typedef {{kind:string, type?:string, key?:string, count:number, bytes:number, oldest_ms:number,
 *   not_due?:number, jobs?:number, unjournalled_jobs?:number, calls_in_transit?:number,
 *   spared_undos?:number}} PendingGroup
 * @typedef {{groups:PendingGroup[], largest:PendingGroup[], pauses:PendingPause[], missed?:number,
 *   next:string|null, jobs?:Job[], contended?:ContendedEntity[]}} PendingPage
 * @typedef {{kind?:string, type?:string, key?:string, key_hidden?:boolean,
 *   partial?:boolean}} PendingPause
 * @typedef {{partition:number, node:string, epoch:number|null, hops:number, path:string[]}} Ping
 * @typedef {{map_version:number, waiting_for:string|null, moves:Move[]}} Plan
 * @typedef {{urgent:boolean, what:string, step:string, remark:boolean, id?:string,
 *   subject?:string}} Problem
 * @typedef {{key:string, error:string}} RefusedRow
 * @typedef {{region:string, version:number, settings:RegionSettings, hosts:string[],
 *   partitions:Partition[], other_keys?:string[], growing?:Growth, quorum:boolean, age_ms:number,
 *   has_map?:boolean}} Region
 * @typedef {{region:string, outbox_messages:number, parked_messages:number, late_timers:number,
 *   calls_per_second:number, errors_per_second:number, p50_ms:number|null, p99_ms:number|null,
 *   entities?:number, counting?:boolean}} RegionActivity
 * @typedef {{partitions?:number, weights?:Record<string,number>, strategy?:string,
 *   strategy_options?:Record<string,string>, roles?:string[], keep_running?:boolean,
 *   overrun?:string, wants?:Record<string,string>, spill?:string, copies_min?:number,
 *   grows_to?:number, if_version?:number, force?:boolean, dry_run?:boolean}} RegionChange
 * @typedef {{region:string, dry_run?:boolean, change?:string, map_version:number,
 *   waiting_for?:string|null, moves?:Move[]}} RegionChanged
 * @typedef {{force?:boolean}} RegionDeletion
 * @typedef {{regions:RegionSummary[], quorum:boolean, age_ms:number, has_map?:boolean}} RegionList
 * @typedef {{region:string, nodes:string[], owners:number[], stages:string}} RegionMap
 * @typedef {{region:string, kind:string, state:string|null, messages:Method[],
 *   types:Record<string,TypeDefinition>, indexes?:Index[], typed?:boolean, singleton?:boolean,
 *   subscriptions?:Subscription[], publishes?:string[]}} RegionSchema
 * @typedef {{partitions:number, strategy:string, strategy_options:Record<string,string>,
 *   roles:string[], keep_running:boolean, overrun:string, durability:string,
 *   wants:Record<string,string>, spill:string, copies_min:number, grows_to?:number}} RegionSettings
 * @typedef {{region:string, settings:RegionSettings, unassigned:number, starting:number,
 *   running:number, pausing:number, parked:number, growing?:Growth,
 *   under_replicated?:number}} RegionSummary
 * @typedef {{node:string, taken:string[], waiting:string[]}} Reloaded
 * @typedef {{type:string|null, message:unknown, node:string|null, partition:number,
 *   epoch:number|null, path:string[], detail?:string}} SendReply
 * @typedef {{type:string, message:unknown, timeout_ms?:number, mode?:string}} SendRequest
 * @typedef {{name:string, value:string, unit:string, default:string, description:string,
 *   applies:string|null, from:string|null, next:string|null}} Setting
 * @typedef {{settings:Setting[]}} SettingList
 * @typedef {{cluster_id:string, leader:string|null, term:number, map_version:number,
 *   map_level:number, map_level_newest:number, quorum:boolean, voters:string[], learners:string[],
 *   lease_ms:number, version:string, node:OwnNode, messages:MessageCounts, degraded:Degraded[],
 *   age_ms:number, has_map?:boolean}} Status
 * @typedef {{obstacle?:string}} StoredDecision
 * @typedef {{region:string, publishes:boolean, subscribers:number, keys:number,
 *   queued_bytes:number, largest:KeySubscribers[], unanswered_partitions:number}} SubscriberCount
 * @typedef {{type:string, welcome:string}} Subscription
 * @typedef {{type:string, calls_per_second:number, errors_per_second:number, p50_ms:number|null,
 *   p99_ms:number|null, handler_p99_ms:number|null}} TypeActivity
 * @typedef {{fields?:Field[], values?:string[]}} TypeDefinition
 * @typedef {{map_version:number}} UpgradeFinished
 * @typedef {{entries:KeyedValue[], next:string|null}} ValuePage
 * @typedef {{name:string, kind:string, state:string, complete_partitions:number, visited:number,
 *   entries?:number, unsent?:number, lag_ms?:number, rejected?:number, error?:string,
 *   refused?:number, refused_rows?:RefusedRow[], skipped?:number, stale?:boolean,
 *   obsolete_below?:number}} View
 * @typedef {{views:View[], partitions:number, missed:number[]}} ViewList
 */

export {};
