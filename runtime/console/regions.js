// The table of regions, and the details of one region.
import {charts} from './charts.js';
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import {recentEvents} from './events.js';
import {feedPanel} from './feeds.js';
import * as format from './format.js';
import {nodeColour, nodeLink, partitionLink, regionLink} from './names.js';
import {rebalance} from './placement_commands.js';
import {href, parameter, setParameters} from './route.js';
import {mayIn, session} from './session.js';
import {subscriberPanel} from './subscribers.js';
import {badge, disclosure, empty, facts, heading, input, link, loaded, muted, paged, panel, table}
  from './widgets.js';

/** @typedef {import('./types.js').RegionSummary} Region */

const HOT_ROWS = 8;

/** @param {Region} region */
function ownership({region, settings}) {
  const owners = (data.nodes().data ?? []).filter(node => node.partitions[region]);
  return h('a.shares', {href: href('rebalancing', {region}), 'aria-label': `Map of ${region}`},
    owners.map(({name, partitions}) => h('span', {
      title: `${name}: ${format.plural(partitions[region], 'partition')}`,
      style: {
        background: nodeColour(name),
        width: `${100 * partitions[region] / settings.partitions}%`,
      },
    })));
}

/** @param {Region} region */
function runningCount({running, settings, growing, under_replicated: lacking}) {
  const text = `${format.count(running)} of ${format.count(settings.partitions)}`;
  return h('span', {},
    running < (growing ?? settings).partitions ? badge(text, 'warn') : text,
    lacking ? [' ', badge(`${format.count(lacking)} under-replicated`, 'warn')] : null,
    growing ? muted(`, growing to ${format.count(growing.target)}`) : null);
}

/** @param {Region[]} regions @param {string} scope That of the charts, to share their request. */
function regionRows(regions, scope = '') {
  const activity = data.activity(scope);
  const known = activity.error ? undefined : activity.data?.regions;
  const zero = known && 0; // Idle regions are not listed.
  const rows = regions.map(row => ({...row, now: known?.find(one => one.region === row.region)}));
  return h('div.cards', {}, table(rows, [
    ['Region', row => regionLink(row.region), 'text'],
    ['Running', runningCount, 'number'],
    ['Owners', ownership],
    ['Entities', ({now}) => now?.counting
      ? muted(`at least ${format.count(now.entities ?? 0)}`) : format.count(now?.entities),
    'number'],
    ['Calls/s', ({now}) => format.short(now?.calls_per_second ?? zero), 'number'],
    ['Errors/s', ({now}) => format.short(now?.errors_per_second ?? zero), 'number'],
    ['p50', ({now}) => format.duration(now?.p50_ms), 'number wide'],
    ['p99', ({now}) => format.duration(now?.p99_ms), 'number'],
    ['Outbox', ({now}) => format.count(now?.outbox_messages ?? zero), 'number'],
    ['Late timers', ({now}) => format.count(now?.late_timers ?? zero), 'number'],
    ['Parked', ({now, region}) => now?.parked_messages
      ? link(badge(format.count(now.parked_messages), 'bad'), 'entities', {region, parked: 1})
      : format.count(zero), 'number'],
  ], row => ({key: row.region})));
}

export const regionTable = (filter = '') => loaded(data.regions(), all => {
  const regions = all.filter(row => row.region.toLowerCase().includes(filter.toLowerCase()));
  return regions.length ? paged('regions', regions, 15, regionRows) : empty('No regions.');
});

/** @param {string} region */
const typePanel = region => panel('Message types', muted('Last 5 s'),
  loaded(data.activity(region), ({types = []}) => !types.length
    ? empty('No message has been handled since the nodes started.')
    : paged(`types ${region}`, types, 15, rows => h('div.cards', {}, table(rows, [
      ['Type', row => row.type, 'text'],
      ['Calls/s', row => format.short(row.calls_per_second), 'number'],
      ['Errors/s', ({errors_per_second: rate}) =>
        rate ? badge(format.short(rate), 'bad') : '0', 'number'],
      ['p50', row => format.duration(row.p50_ms), 'number'],
      ['p99', row => format.duration(row.p99_ms), 'number'],
      ['Handler p99', row => format.duration(row.handler_p99_ms), 'number'],
    ], row => ({key: row.type}))))));

/** @param {string} region Empty for all regions. */
function hotSpots(region) {
  const load = data.load(region, HOT_ROWS);
  const seesKeys = region ? mayIn('data', region) : session.caller?.data.length;
  /** @type {import('./widgets.js').Column<import('./types.js').LoadRow>[]} */
  const columns = [
    ['Partition', partitionLink],
    ['Node', row => nodeLink(row.node), 'wide'],
    ['Calls/s', row => format.short(row.calls_per_second), 'number'],
    ['Busy', row => `${format.duration(row.busy * 1000)}/s`, 'number'],
  ];
  return h('div.halves', {},
    panel('Hot keys', null, !seesKeys ? empty('Keys need the role data.') : loaded(load, ({keys}) =>
      !keys.length ? empty('No key is busy.') : table(keys, [
        ['Key', row => link(row.key, 'entities', {region: row.region, key: row.key}), 'text'],
        ...columns,
      ], row => ({key: `${row.region}/${row.key}`})))),
    panel('Busiest partitions', null, loaded(load, ({partitions}) =>
      !partitions.length ? empty('No partition is busy.') : table(partitions, [
        ...columns,
        ['Stored', row => format.bytes(row.stored_bytes ?? 0), 'number'],
      ], row => ({key: `${row.region}/${row.partition}`})))));
}

/** @param {{partitions: import('./types.js').Partition[]}} region */
function replicaTable({partitions}) {
  const inSync = partitions.map(({keepers = [], keepers_left: left = []}) =>
    keepers.filter(name => !left.includes(name)));
  const learners = partitions.map(partition => partition.learner);
  const names = format.distinct([...inSync.flat(), ...learners]);
  return !names.length ? empty('This region has no replicas.') : table(names, [
    ['Node', nodeLink],
    ['In sync', name => inSync.filter(all => all.includes(name)).length, 'number'],
    ['Only copy', name => inSync.filter(all => all.join('/') === name).length, 'number'],
    ['Catching up', name => learners.filter(learner => learner === name).length, 'number'],
  ]);
}

/** @param {unknown} value */
function optionText(value) {
  if (Array.isArray(value)) return value.join(', ');
  if (value && typeof value === 'object')
    return Object.entries(value).map(pair => pair.join(': ')).join(', ');
  return String(value);
}

/** @param {Region} row */
function details(row) {
  const {region, settings} = row;
  return h('div.stack', {},
    charts(region),
    panel('Summary', null, regionRows([row], region)),
    typePanel(region),
    hotSpots(region),
    subscriberPanel(region),
    feedPanel(region),
    h('div.halves', {},
      panel('Options', null, facts(Object.entries(settings).map(([name, value]) =>
        [format.title(name), optionText(value)]))),
      panel('Replicas', null, disclosure(`replicas ${region}`, 'Replicas by node',
        () => loaded(data.allPartitions(region), replicaTable), settings.partitions <= 256))),
    recentEvents({region}));
}

export function regionsView() {
  const region = parameter('region');
  if (!region)
    return [
      heading('Regions', input('Filter', parameter('filter'), filter => setParameters({filter}))),
      panel('All regions', commandButton(rebalance()), regionTable(parameter('filter'))),
      feedPanel(''),
      hotSpots(''),
    ];
  return [
    heading([muted('Region '), region], link('Map', 'rebalancing', {region}),
      link('Look up a key', 'entities', {region}), commandButton(rebalance(region))),
    loaded(data.regions(), regions => {
      const row = regions.find(candidate => candidate.region === region);
      return row ? details(row) : empty('There is no such region.');
    }),
  ];
}
