// Finds an entity by its key or in the list of keys.
import {refreshAll} from './cache.js';
import * as data from './data.js';
import {h} from './dom.js';
import {entityPanels} from './entity.js';
import {distinct} from './format.js';
import {messagePanel} from './message_form.js';
import {pendingPanel} from './pending.js';
import {findPanel} from './queries.js';
import {href, hrefWith, parameter, setParameters} from './route.js';
import {may, mayIn, session} from './session.js';
import {viewPanel} from './views.js';
import {button, empty, field, form, heading, input, loaded, panel, select} from './widgets.js';

const PAGE_KEYS = 15;

/** The regions that the caller may use, with those of entities first. */
function usableRegions() {
  const names = distinct([...session.caller?.data ?? [], ...session.caller?.send ?? []]);
  const regions = may('read') ? data.regions().data : [];
  if (!regions) return undefined;
  const ofEntities = regions.filter(row => 'grows_to' in row.settings).map(row => row.region);
  return [...new Set([...ofEntities.filter(name => names.includes(name)), ...names])];
}

/** @param {string} region */
function keyList(region) {
  const [prefix, parked, cursor] = ['prefix', 'parked', 'cursor'].map(parameter);
  return panel('Keys', button('Refresh', refreshAll),
    h('div.fields', {},
      input('Prefix', prefix, text => setParameters({prefix: text, cursor: null})),
      select('Show', parked, [['', 'All keys'], ['1', 'Keys with parked messages']],
        value => setParameters({parked: value, cursor: null}))),
    loaded(data.keys(region, {prefix, parked, cursor, limit: PAGE_KEYS}), ({keys, next}) => [
      !keys.length && empty(next ? 'No keys on this page.' : 'No keys found.'),
      h('ul.keys', {}, keys.map(key => h('li', {key}, h('a',
        {href: hrefWith({key}), 'aria-current': key === parameter('key') && 'true'}, key)))),
      (cursor || next) && h('p.more', {},
        cursor && h('a', {href: hrefWith({cursor: null})}, 'First page'),
        next && h('a', {href: hrefWith({cursor: next})}, 'Next page')),
    ]));
}

/** @param {string} region @param {import('./types.js').RegionSchema} schema */
function workspace(region, schema) {
  const key = parameter('key');
  const obstacle = schema.kind !== 'entities'
    ? 'This region has partition actors. Only their own messages can read their state.'
    : !mayIn('data', region) && 'Reading entities needs the role data for this region.';
  const details = h('div.stack', {},
    obstacle && h('p.notice.info', {}, obstacle),
    !key && panel('No key selected', null,
      empty(obstacle ? 'Enter a key above.' : 'Enter a key above, or choose one from the list.')),
    key && !obstacle && entityPanels(region, key),
    key && mayIn('send', region) && messagePanel(region, key, schema),
    !obstacle && schema.indexes && findPanel(region, schema.indexes),
    schema.kind === 'entities' && may('read') && viewPanel(region),
    !obstacle && pendingPanel(region));
  return obstacle ? details : h('div.aside-right', {}, details, keyList(region));
}

export function entitiesView() {
  const names = usableRegions();
  if (!names) return [heading('Entities'), loaded(data.regions(), () => null)];
  const region = parameter('region') || names[0];
  if (!region)
    return [heading('Entities'), empty('This view needs the role data or send for a region.')];
  if (!parameter('region')) setParameters({region});
  return [
    heading('Entities'),
    form({class: 'tools'}, ({key}) => location.assign(hrefWith({key})),
      select('Region', region, names, name => location.assign(href('entities', {region: name}))),
      field('Key', h('input', {name: 'key', value: parameter('key'), required: true})),
      h('button.primary', {}, 'Look up')),
    loaded(data.schema(region), schema => workspace(region, schema)),
  ];
}
