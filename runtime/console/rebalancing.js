// One region's partition map, the selected partition, and the timeline.
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import {clusterLog} from './event_log.js';
import * as format from './format.js';
import {COLOURINGS} from './map_colours.js';
import {isUnderWay, movesOf} from './moves.js';
import {nodeLink} from './names.js';
import {partitionMap} from './partition_map.js';
import {move, rebalance, resume} from './placement_commands.js';
import {parameter, setParameters} from './route.js';
import {timeline, timelineLegend} from './timeline.js';
import {badge, button, empty, facts, heading, input, link, loaded, muted, panel, select}
  from './widgets.js';

const MARK_MS = 10000;
// In a larger region, the colours of interleaved owners blur into one.
const MAX_ORDERED_BY_NUMBER = 512;

/** @param {import('./types.js').RegionMap} map @param {string} order */
function arrange({nodes, owners}, order) {
  const partitions = [...owners.keys()];
  if (order !== 'owner') return partitions;
  const names = format.distinct(nodes);
  const ranks = nodes.map(name => names.indexOf(name));
  return partitions.sort((a, b) => (ranks[owners[a]] ?? -1) - (ranks[owners[b]] ?? -1));
}

/** @param {string} name A parameter. @param {string} value @param {string[]} choices */
const switcher = (name, value, choices) =>
  h('div.switcher', {role: 'group', 'aria-label': format.title(name)}, muted(format.title(name)),
    h('div.segments', {}, choices.map(choice =>
      button(format.title(choice), () => setParameters({[name]: choice}),
        {'aria-pressed': String(choice === value)}))));

/** @param {import('./types.js').Partition} partition */
function stageBadge({suspended, quarantined, parked, stage}) {
  if (suspended || quarantined) return badge(suspended ? 'suspended' : 'quarantined', 'bad');
  return badge(parked ? 'parked' : stage, stage === 'running' ? 'good' : 'warn');
}

/** @param {string} region @param {import('./types.js').Partition} details */
const partitionDetails = (region, details) => [
  facts([
    ['Stage', stageBadge(details)],
    ['Owner', nodeLink(details.owner)],
    ['Moving to', details.next && nodeLink(details.next)],
    ['Replicas', details.keepers && format.distinct(details.keepers).map(nodeLink)],
    ['Replicas that left', details.keepers_left?.join(', ')],
    ['Catching up', details.learner && nodeLink(details.learner)],
    ['Epoch', details.epoch],
    ['Weight', details.weight],
    ['Wants', details.wants],
    ['Unmet because', details.unmet],
    ['Suspended', details.suspended],
    ['Blocked', details.blocked],
    ['Failure', details.failure],
  ]),
  h('p.more', {},
    !details.suspended && commandButton(move(region, details)),
    (details.suspended || details.blocked) && commandButton(resume(region, details.partition)),
    link('Its events', 'events', {region, partition: details.partition})),
];

/** @param {string} region @param {number} [selected] */
const partitionPanel = (region, selected) => panel('Partition',
  input('Number', parameter('partition'), partition => setParameters({region, partition}),
    {inputmode: 'numeric', size: 7}),
  selected === undefined
    ? empty('Select a partition on the map, or enter its number.')
    : loaded(data.partition(region, selected), details => partitionDetails(region, details)));

/** @param {string} region @param {import('./moves.js').Move[]} moves @param {number} [selected] */
function mapPanel(region, moves, selected) {
  const modes = [...COLOURINGS];
  const [mode, colouring] = modes.find(([name]) => name === parameter('colour')) ?? modes[0];
  const recent = moves.filter(one => isUnderWay(one) || Date.now() - (one.ended ?? 0) < MARK_MS);
  const isLarge = (data.regionMap(region).data?.owners.length ?? 0) > MAX_ORDERED_BY_NUMBER;
  const order = parameter('order') || (isLarge ? 'owner' : 'number');
  return panel('Map',
    [switcher('order', order, ['number', 'owner']),
      switcher('colour', mode, [...COLOURINGS.keys()])],
    loaded(data.regionMap(region), map => partitionMap({
      map,
      order: arrange(map, order),
      colouring: colouring(map, region),
      marked: new Set(recent.map(one => one.partition)),
      selected,
      select: partition => setParameters({region, partition}),
    })));
}

export function rebalancingView() {
  const names = data.regions().data?.map(row => row.region) ?? [];
  const region = parameter('region') || names[0];
  if (!region) return [heading('Rebalancing'), loaded(data.regions(), () => empty('No regions.'))];
  if (!parameter('region')) setParameters({region});
  const number = parameter('partition');
  const selected = /^\d+$/.test(number) ? Number(number) : undefined;
  const moves = movesOf(clusterLog.data).filter(one => one.region === region);
  return [
    heading('Rebalancing',
      select('Region', region, names, name => setParameters({region: name, partition: null})),
      commandButton(rebalance(region))),
    h('div.aside-right', {}, mapPanel(region, moves, selected), partitionPanel(region, selected)),
    panel('Timeline', timelineLegend(), loaded(clusterLog, () => [
      timeline(moves),
      !clusterLog.isComplete &&
        h('p.more.muted', {}, 'Some events are no longer retained, so moves may be missing.'),
    ])),
  ];
}
