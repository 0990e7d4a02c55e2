// Numbers, times and names as text.

export const NONE = '–';

const whole = new Intl.NumberFormat('en');
const rounded = new Intl.NumberFormat('en', {maximumSignificantDigits: 3, notation: 'compact'});

export const compareNames = new Intl.Collator('en', {numeric: true}).compare;

/** @param {?number} [value] */
export const count = value => value == null ? NONE : whole.format(value);

/** @param {?number} [value] */
export const short = value =>
  value == null ? NONE : rounded.format(Math.round(value * 100) / 100);

/** @param {number} value @param {string} noun */
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

/** @param {number} value */
export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  for (; value >= 999.5 && unit < units.length - 1; unit += 1) value /= 1024;
  return `${short(value)} ${units[unit]}`;
}

/** @param {?number} [ms] */
export function duration(ms) {
  if (ms == null) return NONE;
  if (ms < 999.5) return `${short(ms)} ms`;
  if (ms < 120e3) return `${short(ms / 1e3)} s`;
  if (ms < 7200e3) return `${Math.round(ms / 60e3)} min`;
  if (ms < 172800e3) return `${Math.round(ms / 3600e3)} h`;
  return `${Math.round(ms / 86400e3)} days`;
}

/**
 * Local time, with the date unless it is today.
 * @param {number} [ms]
 */
export function time(ms) {
  if (!ms) return NONE;
  const date = new Date(ms);
  const clock = date.toTimeString().slice(0, 8);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? clock : `${date.toLocaleDateString()} ${clock}`;
}

/** @param {number} ms */
export const exactTime = ms =>
  ms ? `${time(ms)}.${String(Math.floor(ms) % 1000).padStart(3, '0')}` : NONE;

/**
 * `node_down` becomes `Node down`.
 * @param {string} name
 */
export const title = name => name.charAt(0).toUpperCase() + name.slice(1).replaceAll('_', ' ');

/** @param {number[]} values */
export const sum = values => values.reduce((a, b) => a + b, 0);

/**
 * The distinct names, sorted.
 * @param {(string|null|undefined)[]} names
 */
export const distinct = names =>
  [...new Set(names)].flatMap(name => name || []).sort(compareNames);

/**
 * The first distinct names, and the number of others.
 * @param {(string|undefined)[]} names
 */
export function some(names, limit = 3) {
  const all = distinct(names);
  if (all.length <= limit + 1) return all.join(', ');
  return `${all.slice(0, limit).join(', ')} and ${count(all.length - limit)} more`;
}
