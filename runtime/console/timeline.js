// Batches of moves and splits, with the time of each step.
import {h} from './dom.js';
import * as format from './format.js';
import {batchesOf, isUnderWay, shortReason} from './moves.js';
import {nodeLink} from './names.js';
import {hrefWith} from './route.js';
import {badge, disclosure, empty, muted, paged, table} from './widgets.js';

/** @typedef {import('./moves.js').Move} Move */

/** The names of a kind's three steps, and the phases between them. */
const KINDS = {
  move: {steps: ['Pause', 'Confirm', 'Start'], phases: ['paused', 'starting']},
  assignment: {steps: ['Assign', '', 'Start'], phases: ['starting', 'starting']},
  split: {steps: ['Copy', 'Pause', 'Confirm, start'], phases: ['copying', 'paused']},
};

/** @param {Move} move */
const endOf = move => move.ended ?? move.failedAt ??
  Math.max(move.middle ?? move.began, isUnderWay(move) ? Date.now() : 0);

/** @param {Move} move @param {number} start @param {number} span */
function bar(move, start, span) {
  const times = [move.began, ...move.middle ? [move.middle] : [], endOf(move)];
  const share = (/** @type {number} */ ms) => `${100 * ms / span}%`;
  return h('span.bar', {}, times.slice(1).map((end, i) => h('span', {
    class: KINDS[move.kind].phases[i],
    style: {left: share(times[i] - start), width: share(end - times[i])},
  })));
}

/** @param {Move} move @param {number} [time] */
const offset = (move, time) => time
  ? `+${format.duration(time - move.began)}` : muted(isUnderWay(move) ? 'waiting' : format.NONE);

/** @param {Move[]} moves */
function extent(moves) {
  const start = Math.min(...moves.map(move => move.began));
  return {start, span: Math.max(1, ...moves.map(move => endOf(move) - start))};
}

/** @param {Move[]} moves */
function moveTable(moves) {
  const {start, span} = extent(moves);
  const [first, second, third] = KINDS[moves[0].kind].steps;
  return h('div.cards', {}, table(moves, [
    ['Partition', ({partition}) => h('a', {href: hrefWith({partition})}, partition)],
    ['From', move => nodeLink(move.from)],
    ['To', move => move.kind === 'split' ? move.to : nodeLink(move.to)],
    [first, move => format.exactTime(move.began), 'number'],
    [second, move => second && offset(move, move.middle), 'number'],
    [third, move => offset(move, move.ended), 'number'],
    [`0 to ${format.duration(span)}`, move => bar(move, start, span), 'gantt'],
    ['Reason', move => [move.reason, move.failure && h('span.hint.bad', {}, move.failure)], 'text'],
  ], move => ({key: move.seq})));
}

/** @param {Move[]} moves @param {number} index */
function batchView(moves, index) {
  const [{seq, kind, began}] = moves;
  const {span} = extent(moves);
  const waiting = moves.filter(isUnderWay).length;
  const failed = moves.filter(move => move.failure).length;
  const from = format.some(moves.map(move => move.from));
  const to = format.some(moves.map(move => move.to));
  const summary = [
    h('time', {}, format.time(began)),
    h('strong', {}, format.plural(moves.length, kind)),
    badge(shortReason(moves[0])),
    h('span.grow', {}, kind === 'split' || !from ? `on ${from || to}` : `${from} → ${to}`),
    failed > 0 && badge(`${format.count(failed)} not completed`, 'bad'),
    waiting ? badge(`${format.count(waiting)} under way`, 'warn') : muted(format.duration(span)),
  ];
  // Unfinished moves come first, then the newest.
  const rows = () => [...moves].reverse().sort((a, b) => Number(!b.ended) - Number(!a.ended));
  const id = `batch ${seq}`;
  return disclosure(id, summary, () => paged(id, rows(), 8, moveTable), index === 0);
}

export const timelineLegend = () => h('ul.legend', {}, ['copying', 'paused', 'starting'].map(
  phase => h('li.muted', {}, h('span.swatch', {class: phase}), phase)));

/** @param {Move[]} moves */
export const timeline = moves => moves.length
  ? paged('timeline', batchesOf(moves), 12, batches => batches.map(batchView))
  : empty('The retained events contain no moves or splits.');
