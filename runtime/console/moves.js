// Reconstructs moves, assignments and splits from cluster events.

/**
 * @typedef {import('./types.js').ClusterEvent} ClusterEvent
 *
 * @typedef {object} Move
 * @property {number} seq That of its first event.
 * @property {'move'|'assignment'|'split'} kind
 * @property {string} region
 * @property {number} partition
 * @property {string} [from]
 * @property {string} [to] A node, or for a split the new partition.
 * @property {string} reason
 * @property {number} began
 * @property {number} [middle] When a move was confirmed, or a split paused.
 * @property {number} [ended]
 * @property {number} [failedAt]
 * @property {string} [failure] Why it did not finish.
 */

const BATCH_GAP_MS = 3000;

/** @type {Record<string, Move['kind']|undefined>} */
const BEGINNINGS = {
  partition_paused: 'move', partition_assigned: 'assignment', split_began: 'split',
};
const MIDDLES = ['partition_confirmed', 'split_paused'];
const ENDS = ['partition_started', 'split_finished'];
const FAILURES = ['partition_failed', 'quarantined', 'partition_parked', 'move_postponed'];

/** @type {WeakMap<ClusterEvent[], Move[]>} */
const results = new WeakMap();

/** @param {ClusterEvent[]} events */
function reconstruct(events) {
  /** @type {Move[]} */
  const moves = [];
  /** @type {Map<string, Move>} */
  const unfinished = new Map();
  /**
   * A split's reason is that of the last change to its region.
   * @type {Map<string, string>}
   */
  const changes = new Map();
  /**
   * An assignment after a crash does not name the lost owner.
   * @type {Map<string, string|undefined>}
   */
  const owners = new Map();
  /** @type {Map<string, string|undefined>} */
  const splitTargets = new Map();
  /** @param {Move} move @param {string} id @param {string} failure */
  const abandon = (move, id, failure) => {
    move.failure = failure;
    unfinished.delete(id);
  };

  for (const {seq, event, time_ms = 0, region = '', partition, cause = '', ...more} of events) {
    if (event === 'region_configured') changes.set(region, cause);
    if (event === 'gap') unfinished.forEach((move, id) => abandon(move, id, 'events are missing'));
    if (partition === undefined) continue;
    const isSplit = event.startsWith('split_');
    const id = `${isSplit} ${partition} ${region}`;
    const move = unfinished.get(id);
    const kind = BEGINNINGS[event];
    if (event === 'partition_started') owners.set(id, more.node);
    if (kind) {
      if (move) abandon(move, id, 'superseded');
      // A suspension also pauses the partition, but does not move it.
      if (cause === 'suspended') continue;
      // The first start of a split's new partition is part of that split.
      if (cause === 'first' && splitTargets.get(region) === `partition ${partition}`) continue;
      const begun = {
        seq, kind, region, partition, began: time_ms, from: more.node ?? owners.get(id),
        to: isSplit ? more.detail?.replace(/^into /, '') : more.to,
        reason: (isSplit && changes.get(region)) || (cause === 'first' ? 'first start' : cause),
      };
      if (isSplit) splitTargets.set(region, begun.to);
      moves.push(begun);
      unfinished.set(id, begun);
    } else if (move && MIDDLES.includes(event)) {
      Object.assign(move, {middle: time_ms, to: more.to ?? move.to});
    } else if (move && ENDS.includes(event)) {
      move.ended = time_ms;
      unfinished.delete(id);
    } else if (move && FAILURES.includes(event)) {
      move.failedAt = time_ms;
      abandon(move, id, `${event.replace('partition_', '')}: ${cause}`);
    }
  }
  return moves;
}

/**
 * Oldest first.
 * @param {ClusterEvent[]} events
 */
export function movesOf(events) {
  const moves = results.get(events) ?? reconstruct(events);
  results.set(events, moves);
  return moves;
}

/** @param {Move} move */
export const isUnderWay = move => !move.ended && !move.failure;

/**
 * The reason without its figures.
 * @param {Move} move
 */
export const shortReason = move => move.reason.split(':')[0];

/**
 * Groups moves of one kind and reason that follow closely. Newest first.
 * @param {Move[]} moves
 */
export function batchesOf(moves) {
  /** @type {Move[][]} */
  const batches = [];
  /** @type {Map<string, Move[]>} */
  const latest = new Map();
  for (const move of moves) {
    const id = `${move.kind} ${shortReason(move)}`;
    let batch = latest.get(id) ?? [];
    const last = batch.at(-1);
    if (!last || move.began - (last.ended ?? last.began) > BATCH_GAP_MS) {
      batch = [];
      batches.push(batch);
      latest.set(id, batch);
    }
    batch.push(move);
  }
  return batches.reverse();
}
