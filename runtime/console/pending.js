// The survey of a region's pending messages, effects, jobs and timers.
import * as data from './data.js';
import {h} from './dom.js';
import * as format from './format.js';
import {jobCard} from './jobs.js';
import {hrefWith} from './route.js';
import {empty, loaded, panel, table} from './widgets.js';

/** @typedef {import('./types.js').PendingGroup} Group */

const LARGEST_KEYS = 10;
const IDLE_JOBS = 3;

/** @type {import('./widgets.js').Column<Group>[]} */
const COLUMNS = [
  ['Kind', group => group.kind],
  ['Count', group => format.count(group.count), 'number'],
  ['Size', group => format.bytes(group.bytes), 'number'],
  ['Oldest', group => format.duration(group.oldest_ms), 'number'],
];

/** @param {Group[]} groups @returns {Group[]} */
const totalsByKind = groups => [...new Set(groups.map(group => group.kind))].map(kind =>
  groups.filter(group => group.kind === kind).reduce((a, b) => ({
    kind,
    count: a.count + b.count,
    bytes: a.bytes + b.bytes,
    oldest_ms: Math.max(a.oldest_ms, b.oldest_ms),
  })));

/** @param {import('./types.js').PendingPause} pause */
const pauseText = ({kind, type, key, partial}) =>
  `Paused: ${kind ?? 'all work'}${type ? ` of type ${type}` : ''}` +
  (key == null ? '' : ` for key ${key}`) + (partial ? ' (only in some partitions)' : '');

/** @param {import('./types.js').PendingPage[]} pages */
function survey(pages) {
  const totals = totalsByKind(pages.flatMap(page => page.groups));
  const largest = pages.flatMap(page => page.largest).sort((a, b) => b.bytes - a.bytes);
  const contended = pages.flatMap(page => page.contended ?? [])
    .sort((a, b) => b.waited_ms - a.waited_ms);
  const jobs = pages.flatMap(page => page.jobs ?? [])
    .sort((a, b) => (b.progress?.idle_ms ?? 0) - (a.progress?.idle_ms ?? 0));
  const pauses = format.distinct(pages.flatMap(page => page.pauses).map(pauseText));
  return h('div.stack', {},
    pauses.map(text => h('p.notice.warn', {}, text)),
    pages.filter(page => page.missed != null).map(page =>
      h('p.notice.warn', {}, `Partition ${page.missed} did not answer.`)),
    totals.length > 0 ? table(totals, COLUMNS) : empty('No work is waiting.'),
    largest.length > 0 && h('div.cards', {}, table(largest.slice(0, LARGEST_KEYS), [
      ['Largest backlogs', ({key}) => h('a', {href: hrefWith({key})}, key), 'text long'],
      ...COLUMNS,
    ])),
    contended.length > 0 && h('div.cards', {}, table(contended.slice(0, LARGEST_KEYS), [
      ['Contended entities', ({key}) => h('a', {href: hrefWith({key})}, key), 'text long'],
      ['Waited behind holds in the last minute', one => format.duration(one.waited_ms), 'number'],
    ])),
    jobs.slice(0, IDLE_JOBS).map(job => jobCard(job)));
}

/** @param {string} region */
export const pendingPanel = region =>
  panel('Pending work', null, loaded(data.pending(region), survey));
