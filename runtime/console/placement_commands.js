// Commands that move partitions, each with its plan.
import {post, url} from './api.js';
import * as data from './data.js';
import {h} from './dom.js';
import * as format from './format.js';
import {nodeLink} from './names.js';
import {empty, loaded, paged, select, table} from './widgets.js';

/** @typedef {import('./dialog.js').Command} Command */
/** @typedef {import('./types.js').Move} PlannedMove */

/** @param {PlannedMove[]} moves */
function effectOnNodes(moves) {
  const rows = (data.nodes().data ?? []).map(({name, partitions}) => ({
    name,
    now: format.sum(Object.values(partitions)),
    change: format.sum(moves.map(({from, to}) => Number(to === name) - Number(from === name))),
  })).filter(row => row.change);
  return rows.length > 0 && table(rows, [
    ['Node', row => nodeLink(row.name)],
    ['Partitions', row => format.count(row.now), 'number'],
    ['Change', row => (row.change > 0 ? '+' : '') + format.count(row.change), 'number'],
    ['After', row => format.count(row.now + row.change), 'number'],
  ]);
}

/** @param {PlannedMove[]} moves */
const planView = moves => !moves.length ? empty('No partition would move.') : h('div', {},
  h('h3', {}, `Plan: ${format.plural(moves.length, 'move')}`),
  effectOnNodes(moves),
  h('div.planned-moves', {}, paged('plan', moves, 6, rows => table(rows, [
    ['Partition', row => `${row.region}/${row.partition}`, 'text'],
    ['From', row => nodeLink(row.from)],
    ['To', row => nodeLink(row.to)],
    [moves.some(row => row.reason) ? 'Reason' : '', row => row.reason, 'text'],
  ]))));

/** @param {string} explanation @param {{region?: string, drain?: string}} scope */
const planned = (explanation, scope) => ({
  isReady: () => Boolean(data.plan(scope).data) && !data.plan(scope).error,
  preview: () => [h('p', {}, explanation), loaded(data.plan(scope), plan => [
    plan.waiting_for && h('p.notice.warn', {}, `Waiting for: ${plan.waiting_for}`),
    planView(plan.moves),
  ])],
});

/** @param {string} node @returns {Command} */
export const drain = node => ({
  title: `Drain ${node}`,
  verb: 'Drain',
  ...planned('Its partitions and replicas move to other nodes. The process keeps running.',
    {drain: node}),
  run: () => post(url(['nodes', node, 'drain'])),
  done: `The drain of ${node} has started.`,
});

/** @param {string} node @returns {Command} */
export const undrain = node => ({
  title: `Undrain ${node}`,
  verb: 'Undrain',
  preview: () => h('p', {}, 'The node takes its share of partitions and replicas again.'),
  run: () => post(url(['nodes', node, 'undrain'])),
  done: `${node} takes partitions again.`,
});

/** @returns {Command} */
export const rebalance = (region = '') => ({
  title: `Rebalance ${region || 'all regions'}`,
  verb: 'Rebalance',
  ...planned('Each partition pauses while it moves. Its messages wait for the new owner.',
    {region}),
  run: () => post(url(['rebalance'], {region})),
  done: 'Rebalancing has started.',
});

/**
 * A move also retries a quarantined partition.
 * @param {string} region @param {import('./types.js').Partition} details @returns {Command}
 */
export function move(region, {partition, owner, quarantined}) {
  const owned = (/** @type {import('./types.js').Node} */ node) => node.partitions[region] ?? 0;
  const targets = (data.nodes().data ?? [])
    .filter(node => node.status === 'up' && (quarantined || node.name !== owner))
    // Nodes that own some of the region come first, because they are known to host it.
    .sort((a, b) => Math.sign(owned(b)) - Math.sign(owned(a)))
    .map(node => node.name);
  let [to] = targets;
  const verb = quarantined ? 'Retry' : 'Move';
  return {
    title: `${verb} ${region}/${partition}`,
    verb,
    isReady: () => Boolean(to),
    preview: () => !to ? empty('No other node is up.') : [
      h('p', {}, quarantined
        ? 'The partition starts again with its state. Fix the cause of the failure first.'
        : 'The partition pauses while it moves. A later rebalance may move it again.'),
      h('p', {}, select('To node', to, targets, name => { to = name; })),
      planView([{region, partition, from: owner, to}]),
    ],
    run: () => post(url(['moves']), JSON.stringify({region, partition, to})),
    done: `${region}/${partition} is ${quarantined ? 'starting' : 'moving'}.`,
  };
}

/** @param {string} region @param {number} partition @returns {Command} */
export const resume = (region, partition) => ({
  title: `Resume ${region}/${partition}`,
  verb: 'Resume',
  preview: () => h('p', {}, 'The partition runs again, and its blocked messages are admitted. ',
    'If one of them crashed a node, fix the cause first.'),
  run: () => post(url(['regions', region, 'partitions', partition, 'resume'])),
  done: `${region}/${partition} was resumed.`,
});
