// Nodes, regions and partitions look the same in every view, and link to their details.
import * as data from './data.js';
import {h} from './dom.js';
import {NONE} from './format.js';
import {href} from './route.js';
import {link, muted, swatch} from './widgets.js';

// Red is reserved for trouble, and grey for nodes that are not running.
const PALETTE = ['#6c9ff2', '#4cc2ab', '#e8bb5c', '#b996ee', '#ee9cc3', '#a3cb62', '#7ad3ee',
  '#c9a184'];
export const GREY = '#9aa1ad';

/**
 * A node keeps its colour while others come and go.
 * @type {Map<string, string>}
 */
const colours = new Map();

/** @param {import('./types.js').Node} node */
export const isRunning = node => ['joining', 'up', 'draining', 'drained'].includes(node.status);

/** @param {string} name */
export function nodeColour(name) {
  const nodes = data.nodes().data ?? [];
  for (const node of nodes)
    if (!colours.has(node.name))
      colours.set(node.name,
        PALETTE[colours.size] ?? `hsl(${30 + colours.size * 111 % 290} 50% 66%)`);
  return (nodes.some(node => node.name === name && isRunning(node)) && colours.get(name)) || GREY;
}

/** @param {?string} [name] */
export const nodeLink = name => name
  ? h('a.node', {href: href('nodes', {node: name})}, swatch(nodeColour(name)), name)
  : muted(NONE);

/** @param {string} region */
export const regionLink = region => link(region, 'regions', {region});

/** @param {{region?: string, partition?: number}} row */
export const partitionLink = ({region, partition}) =>
  link(`${region}/${partition}`, 'rebalancing', {region, partition});
