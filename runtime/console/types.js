// The parts of the HTTP API's responses that the console reads.

/**
 * @typedef {{name: string, roles: string[], send: string[], data: string[]}} Caller
 *
 * @typedef {{cluster_id: string, leader: ?string, term: number, map_version: number,
 *   quorum: boolean, age_ms: number, version: string,
 *   node: {name: string, incarnation: number}}} Status
 *
 * @typedef {{what: string, step: string, urgent: boolean, remark: boolean}} Problem
 *
 * @typedef {{id: number, name: string, status: string, member: ?string, address: string,
 *   http: string, roles: string[], labels: Record<string, string>, weight: number,
 *   version: string, partitions: Record<string, number>}} Member
 *
 * @typedef {{region: string, running: number, settings: {partitions: number, strategy: string,
 *   durability: string, grows_to?: number}}} Region
 *
 * @typedef {{nodes: string[], owners: number[], stages: string}} RegionMap
 *
 * @typedef {{partition: number, owner: ?string, epoch: ?number, stage: string, next?: string,
 *   weight?: number, quarantined?: boolean, parked?: boolean, suspended?: string,
 *   blocked?: string, failure?: string, keepers?: string[], keepers_left?: string[],
 *   learner?: string, wants?: string, unmet?: string}} Partition
 *
 * @typedef {{calls_per_second: number, errors_per_second: number, p50_ms: ?number,
 *   p99_ms: ?number}} Traffic
 * @typedef {Traffic & {time_ms: number}} Point
 * @typedef {Traffic & {region: string, outbox_messages: number, parked_messages: number,
 *   late_timers: number}} RegionActivity
 * @typedef {{node: string, cpu: number, calls_per_second: number, memory_bytes: number,
 *   memory_limit_bytes: number, disk_free_bytes: number, disk_bytes: number}} NodeActivity
 * @typedef {{step_ms: number, points: Point[], regions: RegionActivity[],
 *   nodes: NodeActivity[]}} Activity
 *
 * @typedef {{region: string, partition: number, node: ?string, calls_per_second: number,
 *   busy: number}} LoadRow
 * @typedef {{partitions: (LoadRow & {stored_bytes: number})[],
 *   keys: (LoadRow & {key: string})[]}} Load
 *
 * @typedef {{region: string, partition: number, from: ?string, to: ?string,
 *   reason?: string}} PlannedMove
 * @typedef {{waiting_for: ?string, moves: PlannedMove[]}} Plan
 *
 * @typedef {{seq: number, event: string, time_ms: number, region?: string, partition?: number,
 *   node?: string, to?: string, cause?: string, detail?: string, message_type?: string,
 *   duration_ms?: number, lost?: number}} ClusterEvent
 *
 * @typedef {{partition: number, number: number, tries: number, why: string}} FailingMessage
 * @typedef {{region: string, stream: string, state: string, why: ?string, reader?: ?string,
 *   position?: number, last?: number, lag?: number, oldest_s?: ?number,
 *   failing?: FailingMessage[]}} Feed
 *
 * @typedef {{type: string, message: unknown, detail?: string}} Message
 * @typedef {{stored: boolean, state: Message,
 *   maps: {name: string, type: string, size: number}[],
 *   timers: (Message & {name: string, due_ms: number, period_ms: number})[],
 *   effects: (Message & {id: string})[],
 *   parked: (Message & {number: number|string, timer: ?string})[],
 *   parked_count: number, attempts: number, last_error: ?string}} Entity
 *
 * @typedef {{name: string, type: string, oneof?: string}} Field
 * @typedef {{kind: string, messages: {type: string, read_only: boolean}[],
 *   types: Record<string, {fields?: Field[], values?: string[]}|undefined>}} Schema
 */

export {};
