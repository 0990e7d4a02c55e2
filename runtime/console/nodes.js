// The table of nodes, and the details of one node.
import {charts} from './charts.js';
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import {recentEvents} from './events.js';
import * as format from './format.js';
import {isRunning, nodeLink, regionLink} from './names.js';
import {drain, undrain} from './placement_commands.js';
import {problemRow} from './problems.js';
import {parameter, setParameters} from './route.js';
import {isLive, session} from './session.js';
import {badge, empty, facts, heading, input, loaded, meter, muted, paged, panel, table}
  from './widgets.js';

/** @typedef {import('./types.js').Node} Member */
/** @typedef {import('./types.js').NodeActivity} NodeActivity */

/** @param {Member} node */
const labels = node => Object.entries(node.labels).map(([name, value]) => `${name}=${value}`);

/** @param {Member} node */
function status(node) {
  if (!isLive()) return badge(`was ${node.status}`);
  const hasFailed = ['down', 'suspected'].includes(node.status);
  return badge(node.status, hasFailed ? 'bad' : node.status === 'up' ? 'good' : 'warn');
}

/** @param {Member} node */
function command(node) {
  if (node.status === 'up') return commandButton(drain(node.name));
  return node.status.startsWith('drain') && commandButton(undrain(node.name));
}

/** @param {string} text @param {number} used */
const capacity = (text, used) =>
  meter(text, used, used > 0.95 ? 'bad' : used > 0.85 ? 'warn' : 'info');

/** @param {NodeActivity} usage */
const memory = ({memory_bytes: used, memory_limit_bytes: limit}) => limit
  ? capacity(`${format.bytes(used)} / ${format.bytes(limit)}`, used / limit)
  : format.bytes(used);

/** @param {NodeActivity} usage */
const disk = ({disk_free_bytes: free, disk_bytes: size}) =>
  size ? capacity(`${format.bytes(free)} free`, 1 - free / size) : muted(format.NONE);

/** @param {Member[]} nodes */
function nodeRows(nodes) {
  const activity = data.activity();
  const usages = (activity.error && isLive() ? null : activity.data?.nodes) ?? [];
  const allCalls = format.sum(usages.map(usage => usage.calls_per_second)) || 1;
  /** @param {(usage: NodeActivity) => import('./dom.js').Content} cell */
  const measured = cell => (/** @type {Member} */ node) => {
    const usage = isRunning(node) && usages.find(row => row.node === node.name);
    return usage ? cell(usage) : muted(format.NONE);
  };
  return h('div.cards', {}, table(nodes, [
    ['Node', node => nodeLink(node.name), 'text'],
    ['Status', status],
    ['Member', node => node.name === session.status?.leader ? 'leader' : muted(node.member)],
    ['Partitions', node => format.count(format.sum(Object.values(node.partitions))), 'number'],
    ['Load', measured(({calls_per_second: calls}) =>
      meter(`${format.short(calls)} calls/s`, calls / allCalls))],
    ['CPU cores', measured(usage => usage.cpu.toFixed(2)), 'number'],
    ['Memory', measured(memory)],
    ['Disk', measured(disk)],
    ['Release', node => node.release ?? muted(format.NONE), 'number'],
    ['Version', node => node.version === session.status?.version || !node.version
      ? node.version : badge(node.version, 'warn')],
    ['', command, 'number'],
  ], node => ({key: node.id, class: !isRunning(node) && 'dead'})));
}

/** @param {Member[]} nodes */
const configurationRows = nodes => h('div.cards', {}, table(nodes, [
  ['Node', node => nodeLink(node.name), 'text'],
  ['Weight', node => node.weight],
  ['Roles', node => node.roles.join(', ') || muted(format.NONE), 'text'],
  ['Labels', node => labels(node).join(', ') || muted(format.NONE), 'text'],
  ['Address', node => node.address, 'text'],
  ['HTTP', node => node.http, 'text'],
], node => ({key: node.id})));

/** Nodes that are not running come first. */
export const nodeTable = (filter = '', view = nodeRows) => loaded(data.nodes(), all => {
  const nodes = all
    .filter(node => [node.name, node.status, node.version, node.address, ...node.roles,
      ...labels(node)].join(' ').toLowerCase().includes(filter.toLowerCase()))
    .sort((a, b) => Number(isRunning(a)) - Number(isRunning(b)));
  return nodes.length ? paged('nodes', nodes, 15, view) : empty('No node matches.');
});

/** @param {Member} node */
function details(node) {
  const owned = Object.entries(node.partitions);
  const problems = (data.health().data?.problems ?? [])
    .filter(({what}) => what.split(/[\s,;:']+/).includes(node.name));
  const activity = data.activity('', node.name).data?.regions ?? [];
  /** @param {string} region */
  const now = region => activity.find(one => one.region === region);
  return h('div.stack', {},
    problems.length > 0 && h('section.current', {'aria-label': 'Problems'},
      paged(`problems ${node.name}`, problems, 5, rows => rows.map(problemRow))),
    charts('', node.name),
    panel('Resources', null, nodeRows([node])),
    h('div.halves', {},
      panel('Configuration', null, facts([
        ['Address', node.address],
        ['HTTP', node.http],
        ['Roles', node.roles.join(', ') || format.NONE],
        ['Labels', labels(node).join(', ') || format.NONE],
        ['Weight', node.weight],
      ])),
      panel('Partitions', null, !owned.length ? empty('It owns no partitions.') : table(owned, [
        ['Region', ([region]) => regionLink(region), 'text'],
        ['Owned', ([, count]) => format.count(count), 'number'],
        ['Entities', ([region]) => format.count(now(region)?.entities), 'number'],
        ['Calls/s', ([region]) => format.short(now(region)?.calls_per_second ?? 0), 'number'],
      ]))));
}

export function nodesView() {
  const name = parameter('node');
  if (!name)
    return [
      heading('Nodes', input('Filter', parameter('filter'), filter => setParameters({filter}),
        {placeholder: 'Name, status, role or label'})),
      panel('Resources', null, nodeTable(parameter('filter'))),
      panel('Configuration', null, nodeTable(parameter('filter'), configurationRows)),
    ];
  return [
    heading([muted('Node '), name]),
    loaded(data.nodes(), nodes => {
      const node = nodes.find(member => member.name === name);
      return node ? details(node) : empty('This node is not a member of the cluster.');
    }),
    recentEvents({node: name}),
  ];
}
