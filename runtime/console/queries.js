// Pages through an index of a region, or through an ordered map of an entity.
import {refreshAll} from './cache.js';
import * as data from './data.js';
import {h} from './dom.js';
import {hrefWith, parameter, setParameters} from './route.js';
import {button, empty, input, loaded, panel, select, table} from './widgets.js';

const PAGE_ROWS = 10;

/**
 * The parameters of one query share a prefix in the address.
 * @param {string} scope
 */
function controls(scope) {
  /** @param {string} name */
  const get = name => parameter(`${scope}.${name}`);
  /** @param {string} name @returns {(value: string) => void} */
  const set = name => value =>
    setParameters({[`${scope}.${name}`]: value, [`${scope}.cursor`]: null});
  return {
    get,
    /** @param {string} label @param {string} name */
    text: (label, name) => input(label, get(name), set(name)),
    order: select('Order', get('descending'), [['', 'Ascending'], ['1', 'Descending']],
      set('descending')),
    /**
     * @param {string} region @param {string[]} path @param {import('./api.js').Query} query
     * @param {(key: string) => import('./dom.js').Content} keyCell
     */
    page: (region, path, query, keyCell) => loaded(data.values(region, path,
      {...query, descending: get('descending'), cursor: get('cursor'), limit: PAGE_ROWS}),
    ({entries, next}) => [
      entries.length === 0 ? empty('Nothing found.') : h('div.cards', {}, table(entries, [
        ['Key', row => keyCell(row.key), 'text'],
        ['Value', row => [h('code', {}, JSON.stringify(row.value).slice(0, 2000)),
          row.detail && h('span.hint', {}, row.detail)], 'text long'],
      ])),
      (get('cursor') || next) && h('p.more', {},
        get('cursor') && h('a', {href: hrefWith({[`${scope}.cursor`]: null})}, 'First page'),
        next && h('a', {href: hrefWith({[`${scope}.cursor`]: next})}, 'Next page')),
    ]),
  };
}

/** @param {string} region @param {import('./types.js').Index[]} indexes */
export function findPanel(region, indexes) {
  const {name, fields} = indexes.find(one => one.name === parameter('index')) ?? indexes[0];
  const {get, text, order, page} = controls(`find.${name}`);
  const next = fields.find(field => !get(`where.${field}`));
  const shown = next ? fields.slice(0, fields.indexOf(next) + 1) : fields;
  const query = Object.fromEntries(shown.map(field => [`where.${field}`, get(`where.${field}`)]));
  const range = {at_least: get(`at_least.${next}`), below: get(`below.${next}`),
    prefix: get(`prefix.${next}`)};
  return panel('Find', button('Refresh', refreshAll),
    h('div.fields', {},
      select('Index', name, indexes.map(one => one.name), index => setParameters({index})),
      order,
      shown.map(field => text(`${field} equals`, `where.${field}`)),
      next && [text(`${next} at least`, `at_least.${next}`),
        text(`${next} below`, `below.${next}`), text(`${next} starts with`, `prefix.${next}`)]),
    page(region, ['find', name], {...query, ...range},
      key => h('a', {href: hrefWith({key})}, key)));
}

/** @param {string} region @param {string} key @param {string[]} maps */
export function mapPanel(region, key, maps) {
  const map = maps.find(name => name === parameter('map')) ?? maps[0];
  const {get, text, order, page} = controls(`map.${key}.${map}`);
  return panel('Map entries', null,
    h('div.fields', {},
      select('Map', map, maps, name => setParameters({map: name})),
      order, text('Key starts with', 'prefix')),
    page(region, ['entity', 'map'], {key, map, prefix: get('prefix')}, name => name));
}
