// The contact with the node: who the caller is, and whether the data is current.
import {ApiError, get, url} from './api.js';
import {redraw} from './dom.js';

const POLL_MS = 5000;
const MIN_PAUSE_MS = 400;

export const session = {
  caller: /** @type {?import('./types.js').Caller} */ (null),
  status: /** @type {?import('./types.js').Status} */ (null),
  error: /** @type {?ApiError} */ (null),
  answeredAt: 0,
  /** Counts the polling intervals. */
  tick: 0,
};

let isPolling = false;
let isWanted = false;

/** @param {string} role */
export const may = role => Boolean(session.caller?.roles.includes(role));

/** @param {'send'|'data'} role @param {string} region */
export const mayIn = (role, region) => Boolean(session.caller?.[role].includes(region));

export const isConnected = () => !session.error && Date.now() - session.answeredAt < 3 * POLL_MS;

export const isLive = () => isConnected() && session.status?.quorum !== false;

async function poll() {
  try {
    const caller = await get(url(['caller']), POLL_MS);
    if (document.hidden) return;
    const status = caller.roles.includes('read') ? await get(url(['status']), POLL_MS) : null;
    const known = session.status?.cluster_id;
    if (known && status && status.cluster_id !== known) location.reload();
    Object.assign(session, {caller, status, error: null, answeredAt: Date.now()});
  } catch (error) {
    session.error = ApiError.from(error);
  }
  redraw();
}

/** Asks for the status soon. A burst of calls causes few requests. */
export async function checkStatus() {
  isWanted = true;
  if (isPolling) return;
  isPolling = true;
  while (isWanted && !document.hidden) {
    isWanted = false;
    await poll();
    await new Promise(resolve => setTimeout(resolve, MIN_PAUSE_MS));
  }
  isPolling = false;
}

export function startSession() {
  const tick = () => {
    if (document.hidden || session.error?.status === 401) return;
    session.tick += 1;
    checkStatus();
    redraw();
  };
  setInterval(tick, POLL_MS);
  document.addEventListener('visibilitychange', tick);
  tick();
}
