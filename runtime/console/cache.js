// Views ask for data while they render. Only data that is on the screen is fetched and kept.
import {ApiError} from './api.js';
import {redraw} from './dom.js';
import {checkStatus, session} from './session.js';

/**
 * After a failure, `data` is the last successful response and `time` is when it arrived.
 * @template T
 * @typedef {{data?: T, error?: ApiError, time?: number}} Resource
 */

/**
 * @typedef {Resource<any> & {version?: string, tick?: number, isLoading?: boolean,
 *   isUsed?: boolean}} Entry
 * @typedef {(address: string, previous: any) => Promise<any>} Loader
 */

/** @type {Map<string, Entry>} */
const entries = new Map();
let generation = 0;

/** @param {Entry} entry @param {Promise<any>} response */
async function receive(entry, response) {
  entry.isLoading = true;
  try {
    Object.assign(entry, {data: await response, error: undefined, time: Date.now()});
  } catch (error) {
    entry.error = ApiError.from(error);
  }
  entry.isLoading = false;
  redraw();
}

/**
 * Returns what is known now. Loads it again if `dependency` has changed, or after a failure.
 * @param {string} address @param {string|number} dependency @param {Loader} load
 * @returns {Resource<any>}
 */
export function resource(address, dependency, load) {
  const entry = entries.get(address) ?? {};
  entries.set(address, entry);
  entry.isUsed = true;
  const version = `${generation} ${dependency}`;
  const isDue = entry.version !== version || (entry.error && entry.tick !== session.tick);
  if (session.error && !entry.data) return {error: session.error};
  if (isDue && !entry.isLoading && !session.error && !document.hidden) {
    Object.assign(entry, {version, tick: session.tick});
    receive(entry, load(address, entry.data));
  }
  return entry;
}

/** @param {string} address */
export const cached = address => entries.get(address)?.data;

/** Drops what no view has asked for since the last call, unless it cannot be fetched again. */
export function dropUnused() {
  for (const [address, entry] of entries) {
    if (!entry.isUsed && !session.error) entries.delete(address);
    entry.isUsed = false;
  }
}

export function refreshAll() {
  generation += 1;
  checkStatus();
  redraw();
}
