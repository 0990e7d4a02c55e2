// Building blocks that know nothing about clusters.
import {h, redraw} from './dom.js';
import * as format from './format.js';
import {href} from './route.js';
import {isLive} from './session.js';

/** @typedef {import('./dom.js').Content} Content */
/** @typedef {'good'|'warn'|'bad'|'info'|'plain'} Tone */
/**
 * The heading, the cell of a row, and classes: `number` aligns right, `text` wraps anywhere
 * and `wide` hides the column on narrow screens.
 * @template T @typedef {[string, (row: T) => Content, string?]} Column
 */

/** @type {Map<string, boolean>} */
const expanded = new Map();
/** @type {Map<string, number>} */
const shownRows = new Map();

/** @param {Content} text */
export const muted = text => h('span.muted', {}, text);

/** @param {Content} text */
export const empty = text => h('p.empty', {}, text);

/** @param {Content} text @param {Tone} tone */
export const badge = (text, tone = 'plain') => h('span.badge', {class: tone}, text);

/** @param {string} background */
export const swatch = background => h('span.swatch', {style: {background}});

/** @param {Content} text @param {string} view @param {import('./api.js').Query} [query] */
export const link = (text, view, query) => h('a', {href: href(view, query)}, text);

/** @param {string} text @param {() => void} onclick */
export const button = (text, onclick, props = {}) =>
  h('button', {type: 'button', onclick, ...props}, text);

/** @param {Content} text @param {...Content} tools */
export const heading = (text, ...tools) =>
  h('div.heading', {}, h('h1', {}, text), h('div.tools', {}, ...tools));

/** @param {string} name @param {Content} tools @param {...Content} body */
export const panel = (name, tools, ...body) => h('section.panel', {'aria-label': name},
  h('header', {}, h('h2', {}, name), h('div.tools', {}, tools)), ...body);

/** @param {{message: string, hint?: string}} error */
export const failure = error => h('p.notice.bad', {role: 'alert'},
  error.message, error.hint && h('span.hint', {}, error.hint));

/**
 * Shows the data, or why it is missing. Data that could not be refreshed is marked as stale.
 * @template T @param {import('./cache.js').Resource<T>} resource @param {(data: T) => Content} view
 */
export function loaded({data, error, time}, view) {
  if (!data) return error ? failure(error) : h('p.empty.loading', {}, 'Loading…');
  const problem = isLive() && error; // Otherwise the whole page is marked.
  return h('div', {},
    problem && h('p.notice.warn', {},
      `Not updated${time ? ` since ${format.time(time)}` : ''}: ${problem.message}`),
    h('div', {class: problem && 'outdated'}, view(data)));
}

/**
 * @template T @param {T[]} rows @param {Column<T>[]} columns
 * @param {(row: T) => Record<string, unknown>} [rowProps]
 */
export const table = (rows, columns, rowProps) => h('div.scroll', {}, h('table', {},
  h('thead', {}, h('tr', {}, columns.map(([name, , classes]) =>
    h('th', {scope: 'col', class: classes}, name)))),
  h('tbody', {}, rows.map(row => h('tr', rowProps?.(row), columns.map(([name, cell, classes]) =>
    h('td', {class: classes, 'data-label': name}, cell(row))))))));

/**
 * Omits pairs without a value.
 * @param {[string, Content][]} pairs
 */
export const facts = pairs => h('dl.facts', {}, pairs.map(([name, value]) =>
  (value === 0 || Boolean(value)) && h('div', {}, h('dt', {}, name), h('dd', {}, value))));

/** @param {Content} text @param {number} fraction @param {Tone} tone */
export const meter = (text, fraction, tone = 'info') => h('span.meter', {}, text,
  h('span.track', {}, h('span', {class: tone, style: {width: `${Math.min(fraction, 1) * 100}%`}})));

/** @param {Content} name @param {Content} control */
export const field = (name, control) => h('label', {}, h('span', {}, name), control);

/**
 * @param {string} name @param {string} value @param {(string|[string, string])[]} choices
 *   Values, or pairs of a value and its text.
 * @param {(value: string) => void} choose
 */
export function select(name, value, choices, choose) {
  const pairs = choices.map(choice => typeof choice === 'string' ? [choice, choice] : choice);
  if (!pairs.some(([choice]) => choice === value)) pairs.push([value, value]);
  /** @param {{target: HTMLSelectElement}} event */
  const onchange = event => {
    choose(event.target.value);
    redraw();
  };
  return field(name, h('select', {value, onchange},
    pairs.map(([choice, text]) => h('option', {key: choice, value: choice}, text))));
}

/** @param {string} name @param {string} value @param {(value: string) => void} change */
export const input = (name, value, change, props = {}) => field(name, h('input', {
  type: 'search', value, spellcheck: 'false', autocapitalize: 'off', ...props,
  oninput: (/** @type {{target: HTMLInputElement}} */ event) => change(event.target.value),
}));

/**
 * @param {Record<string, unknown>} props
 * @param {(values: Record<string, string>) => void} submit @param {...Content} content
 */
export const form = (props, submit, ...content) => h('form', {
  autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', ...props,
  onsubmit: (/** @type {Event & {target: HTMLFormElement}} */ event) => {
    event.preventDefault();
    submit(/** @type {Record<string, string>} */ (Object.fromEntries(new FormData(event.target))));
  },
}, ...content);

/**
 * The body is rendered only while it is open.
 * @param {string} id @param {Content} summary @param {() => Content} body
 */
export function disclosure(id, summary, body, opensByDefault = false) {
  const isOpen = expanded.get(id) ?? opensByDefault;
  const onclick = () => {
    expanded.set(id, !isOpen);
    redraw();
  };
  return h('div.disclosure', {key: id},
    h('button.summary', {type: 'button', 'aria-expanded': String(isOpen), onclick}, summary),
    isOpen && body());
}

/**
 * Shows the first rows, and a button for more.
 * @template T @param {string} id @param {T[]} rows @param {number} first
 * @param {(rows: T[]) => Content} view
 */
export function paged(id, rows, first, view) {
  const shown = shownRows.get(id) ?? first;
  const showMore = () => {
    shownRows.set(id, shown + 100);
    redraw();
  };
  return h('div', {}, view(rows.slice(0, shown)), rows.length > shown && h('p.more', {key: 'more'},
    button('Show more', showMore), muted(`${shown} of ${format.count(rows.length)}`)));
}
