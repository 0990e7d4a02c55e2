// The three ways to colour a partition map, each with its legend.
import * as data from './data.js';
import {h} from './dom.js';
import * as format from './format.js';
import {GREY, nodeColour, nodeLink} from './names.js';
import {failure, muted, swatch} from './widgets.js';

/**
 * @typedef {import('./types.js').RegionMap} RegionMap
 * @typedef {{colour: (partition: number) => string, note?: (partition: number) => string,
 *   legend: import('./dom.js').Child[]}} Colouring
 */

const RED = '#f0645f';
export const FAINT = '#8892a430';
const HEAT = ['#fbe8b5', '#f8cd7e', '#f3a653', '#ea7c3c', '#dc5535'];
// These bound the traffic for the load of a large region.
const LOAD_ROWS = 1000;
const LARGE_LOAD_TICKS = 6;

/**
 * By the letter in a map's `stages`.
 * @type {Record<string, {name: string, colour: string}>}
 */
export const STAGES = {
  r: {name: 'running', colour: '#6fc796'},
  p: {name: 'pausing', colour: '#f0bd4f'},
  s: {name: 'starting', colour: '#6c9ff2'},
  u: {name: 'unassigned', colour: '#f29a6b'},
  w: {name: 'parked', colour: GREY},
  x: {name: 'suspended', colour: '#b996ee'},
  q: {name: 'quarantined', colour: RED},
};

/** @template T @param {Iterable<T>} values */
function tally(values) {
  /** @type {Map<T, number>} */
  const counts = new Map();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return counts;
}

/** @param {import('./dom.js').Content} name */
const entry = (name, count = 0) => h('li', {}, name, ' ', muted(format.count(count)));

/** @param {RegionMap} map @returns {Colouring} */
function byNode(map) {
  const colours = map.nodes.map(nodeColour);
  const owners = map.owners.map((owner, i) => 'rps'.includes(map.stages[i]) ? owner : -1);
  const counts = tally(owners);
  return {
    colour: partition => colours[owners[partition]] ?? RED,
    legend: [
      ...format.distinct(map.nodes.filter((_, i) => counts.has(i))).map(name =>
        entry(nodeLink(name), counts.get(map.nodes.lastIndexOf(name)))),
      counts.has(-1) && entry([swatch(RED), 'not running'], counts.get(-1)),
    ],
  };
}

/** @param {RegionMap} map @returns {Colouring} */
function byStage(map) {
  const counts = tally(map.stages);
  return {
    colour: partition => STAGES[map.stages[partition]].colour,
    legend: Object.entries(STAGES).map(([letter, {name, colour}]) =>
      counts.has(letter) && entry([swatch(colour), name], counts.get(letter))),
  };
}

/** @param {RegionMap} map @param {string} region @returns {Colouring} */
function byLoad(map, region) {
  const activity = data.activity(region);
  const isBusy = activity.data?.regions.some(row => row.region === region && row.calls_per_second);
  const load = isBusy
    ? data.load(region, LOAD_ROWS, map.owners.length > 256 ? LARGE_LOAD_TICKS : 1) : {};
  const error = activity.error ?? load.error;
  if (error) return {colour: () => FAINT, legend: [h('li', {}, failure(error))]};
  const rates = new Map(load.data?.partitions.map(row => [row.partition, row.calls_per_second]));
  const top = Math.max(0, ...rates.values());
  const rest = rates.size < LOAD_ROWS ? 'idle' : `not among the ${format.count(LOAD_ROWS)} busiest`;
  // A quadratic scale keeps ordinary partitions apart beside a very hot one.
  const limits = HEAT.map((_, i) => top * ((i + 1) / HEAT.length) ** 2);
  return {
    colour: partition => {
      const rate = rates.get(partition);
      return rate ? HEAT[limits.findIndex(limit => rate <= limit)] : FAINT;
    },
    note: partition =>
      rates.has(partition) ? `${format.short(rates.get(partition))} calls/s` : rest,
    legend: [
      h('li', {}, swatch(FAINT), rest),
      ...limits.map((limit, i) => top > 0 && h('li', {}, swatch(HEAT[i]),
        `≤ ${format.short(limit)}`, limit === top && ' calls/s')),
    ],
  };
}

/** @type {Map<string, (map: RegionMap, region: string) => Colouring>} */
export const COLOURINGS = new Map([['node', byNode], ['stage', byStage], ['load', byLoad]]);
