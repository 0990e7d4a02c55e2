// The address holds the view and its parameters: #/entities?region=wallet&key=alice
import {queryString} from './api.js';
import {redraw} from './dom.js';

/** @typedef {import('./api.js').Query} Query */

const parameters = () => new URLSearchParams(location.hash.replace(/^[^?]*/, ''));

export const currentView = () => location.hash.slice(2).split('?')[0] || 'overview';

/** @param {string} name */
export const parameter = name => parameters().get(name) ?? '';

/** @param {string} view @param {Query} query */
export const href = (view, query = {}) => `#/${view}${queryString(query)}`;

/**
 * The current address with some parameters changed.
 * @param {Query} changes
 */
export const hrefWith = changes =>
  href(currentView(), {...Object.fromEntries(parameters()), ...changes});

/**
 * Adds no entry to the browser's history.
 * @param {Query} changes
 */
export function setParameters(changes) {
  history.replaceState(null, '', hrefWith(changes));
  redraw();
}
