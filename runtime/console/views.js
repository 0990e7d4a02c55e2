// The progress of a region's indexes, mirrors and migrations.
import * as data from './data.js';
import {h} from './dom.js';
import * as format from './format.js';
import {badge, failure, loaded, panel, table} from './widgets.js';

/** @type {Record<string, import('./widgets.js').Tone>} */
const TONES = {complete: 'good', in_progress: 'info', failing: 'bad'};

/** @param {import('./types.js').View} view */
function detail({entries, unsent, lag_ms: lag, rejected, refused, stale}) {
  if (lag != null) {
    return `${format.count(unsent)} unsent, lag ${format.duration(lag)}` +
      (refused ? `, ${format.count(refused)} refused` : '') + (stale ? ', stale' : '');
  }
  return entries == null
    ? `${format.count(rejected)} rejected` : `${format.count(entries)} entries`;
}

/** @param {string} region */
export const viewPanel = region => Boolean(data.views(region).data?.views.length) &&
  panel('Indexes, mirrors and migrations', null,
    loaded(data.views(region), ({views, partitions, missed}) => h('div.stack', {},
      missed.length > 0 &&
        h('p.notice.warn', {}, `${format.plural(missed.length, 'partition')} did not answer.`),
      views.map(({name, error}) => error && failure({message: `${name}: ${error}`})),
      views.flatMap(({name, refused_rows: rows}) => (rows ?? []).slice(0, 3).map(
        ({key, error}) => h('p.notice.warn', {}, `${name}: refused key '${key}': ${error}`))),
      h('div.cards', {}, table(views, [
        ['Name', view => view.name, 'text'],
        ['Kind', view => view.kind],
        ['State', view => badge(view.state.replace('_', ' '), TONES[view.state] ?? 'warn')],
        ['Partitions', view => `${view.complete_partitions} of ${partitions}`, 'number'],
        ['Visited', view => format.count(view.visited), 'number'],
        ['Detail', detail],
      ])))));
