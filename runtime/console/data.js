// The routes that views read, and when each is fetched again.
import {get, post, url} from './api.js';
import {cached, resource} from './cache.js';
import {compareNames} from './format.js';
import {session} from './session.js';

/** @template T @typedef {import('./cache.js').Resource<T>} Resource */
/** @typedef {import('./types.js').Activity} Activity */
/** @typedef {import('./types.js').Node} Member */
/** @typedef {import('./types.js').Partition} Partition */

const HISTORY_MS = 600000;
const POLLED_ENTITY_BYTES = 4096;
const SURVEY_TICKS = 5;

const mapVersion = () => `${session.status?.map_version} ${session.status?.quorum}`;

/** @param {string} address @param {string|number} dependency */
const read = (address, dependency) => resource(address, dependency, () => get(address));

/** @returns {Resource<{healthy: boolean, problems: import('./types.js').Problem[]}>} */
export const health = () => read(url(['health']), `${session.tick} ${mapVersion()}`);

/** @returns {Resource<Member[]>} */
export function nodes() {
  // A node becomes suspected without a change of the map, but not without a problem.
  const dependency = `${mapVersion()} ${health().data?.healthy === false && session.tick}`;
  return resource(url(['nodes']), dependency, async address => {
    /** @type {Member[]} */
    const all = (await get(address)).nodes;
    return all.sort((a, b) => compareNames(a.name, b.name));
  });
}

/**
 * The largest come first.
 * @returns {Resource<import('./types.js').RegionSummary[]>}
 */
export const regions = () => resource(url(['regions']), mapVersion(), async address => {
  /** @type {import('./types.js').RegionSummary[]} */
  const all = (await get(address)).regions;
  return all.sort((a, b) =>
    b.settings.partitions - a.settings.partitions || compareNames(a.region, b.region));
});

/** @param {string} region @returns {Resource<import('./types.js').RegionMap>} */
export const regionMap = region => read(url(['regions', region, 'map']), mapVersion());

/**
 * This response is large.
 * @param {string} region @returns {Resource<{partitions: Partition[]}>}
 */
export const allPartitions = region => read(url(['regions', region]), mapVersion());

/** @param {string} region @param {number} number @returns {Resource<Partition>} */
export const partition = (region, number) =>
  read(url(['regions', region, 'partitions', number]), mapVersion());

/** @param {import('./api.js').Query} scope @returns {Resource<import('./types.js').Plan>} */
export const plan = scope => resource(url(['plan'], scope), mapVersion(), address => post(address));

/**
 * Fetches only the points that are new.
 * @returns {Resource<Activity>}
 */
export function activity(region = '', node = '') {
  return resource(url(['activity'], {region, node}), session.tick, async (_, previous) => {
    /** @type {Activity['points']} */
    const known = previous?.points ?? [];
    /** @type {Activity} */
    const news = await get(url(['activity'], {region, node, since: known.at(-1)?.time_ms}));
    const points = [...known, ...news.points];
    const oldest = (points.at(-1)?.time_ms ?? 0) - HISTORY_MS;
    return {...news, points: points.filter(point => point.time_ms >= oldest)};
  });
}

/**
 * @param {string} region @param {number} limit @param {number} ticks The polling interval.
 * @returns {Resource<import('./types.js').Load>}
 */
export const load = (region, limit, ticks = 1) =>
  read(url(['load'], {region, limit}), Math.floor(session.tick / ticks));

/** @returns {Resource<{feeds: import('./types.js').Feed[]}>} */
export const feeds = () => read(url(['feeds']), session.tick);

/** @param {string} region @returns {Resource<import('./types.js').SubscriberCount>} */
export const subscribers = region =>
  read(url(['regions', region, 'subscribers']), Math.floor(session.tick / 3));

/** @param {string} region @returns {Resource<import('./types.js').RegionSchema>} */
export const schema = region =>
  read(url(['regions', region, 'schema']), session.status?.node.incarnation ?? 0);

/**
 * @param {string} region @param {import('./api.js').Query} query
 * @returns {Resource<{keys: string[], next: ?string}>}
 */
export const keys = (region, query) => read(url(['regions', region, 'entities'], query), 0);

/**
 * A page of an index or of an entity's map.
 * @param {string} region @param {string[]} path @param {import('./api.js').Query} query
 * @returns {Resource<import('./types.js').ValuePage>}
 */
export const values = (region, path, query) => read(url(['regions', region, ...path], query), 0);

/** @param {string} region @returns {Resource<import('./types.js').ViewList>} */
export const views = region =>
  read(url(['regions', region, 'views']), Math.floor(session.tick / SURVEY_TICKS));

/**
 * All pages of the survey. It asks every partition, so it is polled less often.
 * @param {string} region @returns {Resource<import('./types.js').PendingPage[]>}
 */
export function pending(region) {
  const path = ['regions', region, 'pending'];
  return resource(url(path), Math.floor(session.tick / SURVEY_TICKS), async address => {
    const pages = [await get(address)];
    while (pages.at(-1).next) pages.push(await get(url(path, {cursor: pages.at(-1).next})));
    return pages;
  });
}

/**
 * A large entity is refreshed only on request.
 * @param {string} region @param {string} key @returns {Resource<import('./types.js').Entity>}
 */
export function entity(region, key) {
  const address = url(['regions', region, 'entity'], {key});
  const isLarge = JSON.stringify(cached(address) ?? null).length > POLLED_ENTITY_BYTES;
  return read(address, isLarge ? 0 : session.tick);
}

/**
 * @param {string} region @param {string} key
 * @returns {Resource<{partition: number, node: string}>}
 */
export const owner = (region, key) =>
  resource(url(['regions', region, 'ping'], {key}), mapVersion(), address => post(address));
