// One entity's state, timers, effects, jobs and parked messages.
import {post, url} from './api.js';
import {refreshAll} from './cache.js';
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import * as format from './format.js';
import {jobCard} from './jobs.js';
import {nodeLink, partitionLink} from './names.js';
import {mapPanel} from './queries.js';
import {may} from './session.js';
import {badge, button, facts, failure, loaded, muted, paged, panel, table} from './widgets.js';

/** @typedef {import('./types.js').Entity} Entity */
/** @typedef {import('./types.js').EntityItem} Message */

/** @param {Message} value */
export const messageBlock = ({message, detail}) => h('div', {},
  message != null && h('pre', {tabindex: 0}, JSON.stringify(message, null, 2)),
  detail && h('p.notice.warn', {}, detail));

/** @param {Message} value */
const messageLine = ({type, message, detail}) => h('div.message', {},
  type, ' ', h('code', {}, JSON.stringify(message)), detail && h('span.hint', {}, detail));

/** @param {string} region @param {string} key @param {string|number} id @param {Message} message */
const discard = (region, key, id, message) => commandButton({
  title: `Discard message ${id}`,
  verb: 'Discard',
  losesData: true,
  preview: () => [h('p', {}, 'The message is deleted. This cannot be undone.'),
    facts([['Entity', key], ['Message', messageLine(message)]])],
  run: () => post(url(['regions', region, 'entity', 'skip'], {key, id})),
  done: 'The message was discarded.',
});

/** @param {string} region @param {string} key @param {Entity} entity */
const retry = (region, key, entity) => commandButton({
  title: `Retry ${format.plural(entity.parked_count, 'parked message')}`,
  verb: 'Retry',
  preview: () => [h('p', {}, 'The messages run now, in order. One that fails stays parked.'),
    facts([['Entity', key], ['First message', messageLine(entity.parked[0])],
      ['Last error', entity.last_error]])],
  run: () => post(url(['regions', region, 'entity', 'retry'], {key})),
  done: 'The parked messages were retried.',
});

/** @param {string} region @param {string} key @param {Entity} entity */
const parkedPanel = (region, key, entity) => panel('Parked messages',
  [badge(format.count(entity.parked_count), 'bad'), retry(region, key, entity)],
  entity.last_error &&
    failure({message: entity.last_error, hint: format.plural(entity.attempts, 'failed attempt')}),
  paged('parked', entity.parked, 5, rows => h('div.cards', {}, table(rows, [
    ['Number', row => row.number],
    ['Timer', row => row.timer ?? format.NONE, 'text'],
    ['Message', messageLine, 'text long'],
    ['', row => discard(region, key, row.number ?? 0, row), 'number'],
  ], row => ({key: row.number})))));

/** @param {number} time */
function due(time) {
  const left = time - Date.now();
  return [format.time(time), ' ', left >= 0
    ? muted(`in ${format.duration(left)}`) : muted(`${format.duration(-left)} ago`)];
}

/** @param {Entity} entity */
const timerPanel = ({timers}) => panel('Timers', null,
  paged('timers', timers, 5, rows => h('div.cards', {}, table(rows, [
    ['Name', timer => timer.name, 'text'],
    ['Due', timer => due(timer.due_ms ?? 0)],
    ['Repeats', timer => timer.period_ms ? `every ${format.duration(timer.period_ms)}` : 'no'],
    ['Message', messageLine, 'text long'],
  ]))));

/** @param {string} region @param {string} key @param {import('./types.js').Job[]} jobs */
const jobPanel = (region, key, jobs) => panel('Unfinished jobs', null,
  paged('jobs', jobs, 3, rows => h('div.stack', {},
    rows.map(job => jobCard(job, discard(region, key, job.id, job))))));

/** @param {string} region @param {string} key @param {Message[]} effects */
const effectPanel = (region, key, effects) => panel('Unfinished effects', null,
  paged('effects', effects, 5, rows => h('div.cards', {}, table(rows, [
    ['ID', effect => effect.id, 'text long'],
    ['Message', messageLine, 'text long'],
    ['', effect => discard(region, key, effect.id ?? '', effect), 'number'],
  ], effect => ({key: effect.id})))));

/** @param {import('./types.js').EntityHold} step */
const stepText = ({transaction, age_ms, entities, partial, obstacle, decision}) =>
  `transaction ${transaction} for ${format.duration(age_ms)}: ` +
  entities.map(one => `${one.region} ${one.key}`).join(', ') +
  (partial ? ' and others, which the first shows' : '') +
  (obstacle ? `; it waits because ${obstacle}` : '') +
  (decision ? `; an operator has decided to ${decision}` : '');

/** @param {string} region @param {string} key @param {Entity} entity */
function statePanel(region, key, entity) {
  const owner = may('read') && data.owner(region, key).data;
  const readAt = format.time(data.entity(region, key).time);
  return panel('State', [muted(`Read at ${readAt}`), button('Refresh', refreshAll)],
    facts([
      ['Key', [key, ' ', !entity.stored && badge('not stored', 'warn')]],
      ['Type', entity.state.type],
      ['Object', entity.object && [`${format.bytes(entity.object.snapshot_bytes)} of snapshot`,
        `${format.bytes(entity.object.event_bytes)} of later events`,
        `${format.bytes(entity.object.memory_bytes)} in memory`].join(', ')],
      ['Partition', owner && [partitionLink({region, ...owner}), ' on ', nodeLink(owner.node)]],
      ['Held by', entity.hold && stepText(entity.hold)],
      ['Steps with an undo', Boolean(entity.receipt_count) &&
        [`${format.count(entity.receipt_count ?? 0)} await their outcome`,
          ...(entity.receipts ?? []).map(one => h('div', {}, stepText(one)))]],
      ['Pending', [format.plural(entity.timers.length, 'timer'),
        format.plural(entity.effect_count ?? entity.effects.length, 'effect'),
        format.plural(entity.waiting_count ?? 0, 'waiting message'),
        format.plural(entity.unsent_count ?? 0, 'unsent message'),
        format.plural(entity.parked_count, 'parked message')].join(', ')],
    ]),
    messageBlock(entity.state),
    entity.maps.length > 0 && table(entity.maps, [
      ['Map', map => map.name, 'text'],
      ['Value type', map => map.type, 'text'],
      ['Entries', map => format.count(map.size), 'number'],
    ]));
}

/** @param {string} region @param {string} key */
export const entityPanels = (region, key) => loaded(data.entity(region, key), entity => {
  const jobs = entity.effects.flatMap(effect => effect.job ?? []);
  const effects = entity.effects.filter(effect => !effect.job);
  return h('div.stack', {},
    entity.parked.length > 0 && parkedPanel(region, key, entity),
    statePanel(region, key, entity),
    entity.maps.length > 0 && mapPanel(region, key, entity.maps.map(map => map.name)),
    entity.timers.length > 0 && timerPanel(entity),
    jobs.length > 0 && jobPanel(region, key, jobs),
    effects.length > 0 && effectPanel(region, key, effects));
});
