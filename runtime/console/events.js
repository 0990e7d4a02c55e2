// Events, filtered and grouped so that a burst about partitions cannot hide a node's failure.
import {h} from './dom.js';
import {clusterLog, localLog} from './event_log.js';
import * as format from './format.js';
import {nodeLink, partitionLink} from './names.js';
import {parameter, setParameters} from './route.js';
import {session} from './session.js';
import {badge, disclosure, empty, heading, input, link, loaded, muted, paged, panel, select, table}
  from './widgets.js';

/**
 * @typedef {import('./types.js').ClusterEvent} ClusterEvent
 * @typedef {{kind?: string, node?: string, region?: string, partition?: string,
 *   search?: string}} Filter
 */

const GROUP_GAP_MS = 3000;
const FAILURES = ['node_down', 'state_lost', 'quarantined', 'partition_crashed',
  'partition_failed', 'stranded', 'overrun'];
const WARNINGS = ['partition_suspended', 'partition_parked', 'dead_letter', 'blocked', 'degraded',
  'refused', 'gap', 'move_postponed'];
const PLACEMENT = ['plan_made', 'partition_assigned', 'partition_paused', 'partition_confirmed',
  'partition_started'];
// Events keep the texts that released programs expect.
const INTENTS = new Map([['drain', 'drains'], ['restart', 'restarts'], ['none', 'undrained']]);
const CAUSES = new Map([
  ['asked for', 'on request'],
  ['asked to join', 'joins'],
  ['has more events', 'a replica has a longer log'],
  ['heard again', 'heartbeats have resumed'],
  ['no majority stays', 'the cluster shuts down'],
  ['silent', 'no heartbeat'],
  ['started anew', 'restarted'],
  ['stop without a taker', 'stopped without a successor'],
]);

/** @param {ClusterEvent} event @returns {import('./widgets.js').Tone} */
function toneOf({event}) {
  if (FAILURES.includes(event)) return 'bad';
  if (WARNINGS.includes(event)) return 'warn';
  return event.startsWith('node_') ? 'info' : 'plain';
}

/** @param {ClusterEvent} event */
const topicOf = ({event}) =>
  PLACEMENT.includes(event) ? 'placement' : event.startsWith('split_') ? 'split' : event;

/** @param {ClusterEvent} event */
const causeOf = ({cause = ''}) => CAUSES.get(cause) ?? cause;

/** @param {ClusterEvent} event */
const textOf = event => event.lost
  ? `${format.plural(event.lost, 'event')} no longer retained`
  : [event.event === 'node_intent' ? INTENTS.get(event.detail ?? '') : event.detail,
    causeOf(event), event.message_type].filter(Boolean).join(' · ');

/** @param {ClusterEvent[]} events @param {Filter} filter */
const matching = (events, {kind, node, region, partition, search}) => events.filter(event =>
  (!kind || kind === event.event ||
    (kind === 'trouble' && ['bad', 'warn'].includes(toneOf(event)))) &&
  (!node || node === event.node || node === event.to) &&
  (!region || region === event.region) &&
  (!partition || partition === String(event.partition)) &&
  (!search || [event.event, format.title(event.event), event.region, event.node, event.to,
    textOf(event)].join(' ').toLowerCase().includes(search.toLowerCase())));

/**
 * Newest first. A node's event stands alone and ends all groups.
 * @param {ClusterEvent[]} events
 */
function groupsOf(events) {
  /** @type {ClusterEvent[][]} */
  const groups = [];
  /** @type {Map<string, ClusterEvent[]>} */
  const latest = new Map();
  for (const event of events) {
    if (event.event.startsWith('node_') || event.event === 'gap') latest.clear();
    let group = latest.get(topicOf(event));
    if (!group || Number(event.time_ms) - Number(group.at(-1)?.time_ms) > GROUP_GAP_MS) {
      group = [];
      groups.push(group);
      latest.set(topicOf(event), group);
    }
    group.push(event);
  }
  return groups.reverse();
}

/** @param {ClusterEvent[]} events */
const eventTable = events => h('div.cards', {}, table(events, [
  ['Number', event => event.seq],
  ['Time', event => format.exactTime(event.time_ms ?? 0)],
  ['Kind', event => format.title(event.event)],
  ['Region', event => event.partition === undefined ? event.region : partitionLink(event), 'text'],
  ['Node', event => nodeLink(event.node)],
  ['To', event => nodeLink(event.to)],
  ['Details', textOf, 'text long'],
], event => ({key: event.seq})));

/** @param {ClusterEvent[]} events */
function subjectOf(events) {
  const partitions = new Set(events.flatMap(({region, partition}) =>
    partition === undefined ? [] : `${region}/${partition}`));
  if (partitions.size === 1) return [...partitions][0];
  const regions = format.some(events.map(event => event.region));
  if (partitions.size) return `${format.plural(partitions.size, 'partition')} of ${regions}`;
  return regions || format.some(events.map(event => event.node));
}

/** @param {ClusterEvent[]} events */
function groupView(events) {
  const [first] = events;
  const id = `events ${first.event} ${first.seq}`;
  const kind = events.every(event => event.event === first.event) ? first.event : topicOf(first);
  return disclosure(id, [
    h('time', {}, format.time(first.time_ms)),
    h('span.kind', {}, badge(format.title(kind), toneOf(first))),
    h('span.grow', {}, subjectOf(events), ' ', muted(
      events.length > 1 ? format.some(events.map(causeOf), 2) : textOf(first))),
    events.length > 1 && muted(format.plural(events.length, 'event')),
  ], () => paged(id, events, 20, eventTable));
}

/** @param {Filter} filter */
export const recentEvents = filter => panel('Recent events', link('All events', 'events', filter),
  loaded(clusterLog, events => {
    const groups = groupsOf(matching(events, filter)).slice(0, 6);
    return groups.length ? groups.map(groupView) : empty('No events are retained.');
  }));

/** @param {ClusterEvent[]} events */
function filterControls(events) {
  /** @param {string} name @param {(string|[string, string])[]} choices */
  const choice = (name, choices) => select(format.title(name), parameter(name),
    [['', 'All'], ...choices], value => setParameters({[name]: value}));
  /** @type {[string, string][]} */
  const kinds = format.distinct(events.map(event => event.event))
    .map(kind => [kind, format.title(kind)]);
  return h('div.tools', {},
    choice('kind', [['trouble', 'Failures and warnings'], ...kinds]),
    choice('node', format.distinct(events.flatMap(event => [event.node, event.to]))),
    choice('region', format.distinct(events.map(event => event.region))),
    input('Partition', parameter('partition'), partition => setParameters({partition}),
      {inputmode: 'numeric', size: 7}),
    input('Search', parameter('search'), search => setParameters({search})));
}

export function eventsView() {
  const log = parameter('local') ? localLog : clusterLog;
  const events = matching(log.data, Object.fromEntries(
    ['kind', 'node', 'region', 'partition', 'search'].map(name => [name, parameter(name)])));
  return [
    heading('Events', select('Source', parameter('local'),
      [['', 'Cluster'], ['1', `Local to ${session.status?.node.name}`]],
      local => setParameters({local, kind: null}))),
    filterControls(log.data),
    panel('History',
      muted(`${format.count(events.length)} of ${format.plural(log.data.length, 'event')}`),
      loaded(log, () => events.length
        ? paged('events', groupsOf(events), 50, groups => groups.map(groupView))
        : empty('No event matches.'))),
  ];
}
