// Follows /v1/events. It uses fetch because EventSource cannot send a token.
import {ApiError, open, url} from './api.js';
import {redraw} from './dom.js';
import {checkStatus} from './session.js';

/** @typedef {import('./types.js').ClusterEvent} ClusterEvent */

const RETAINED = 20000;
const RECONNECT_MS = 2000;

class EventLog {
  /** @param {boolean} isLocal */
  constructor(isLocal) {
    this.isLocal = isLocal;
    /**
     * Oldest first. The array is replaced when events arrive.
     * @type {ClusterEvent[]}
     */
    this.data = [];
    /** @type {ApiError|undefined} */
    this.error = undefined;
    /** @type {?AbortController} */
    this.connection = null;
    this.since = 0;
    /** The cluster, or the run of a node, whose numbers `since` counts. */
    this.history = '';
  }

  /**
   * Connects or disconnects.
   * @param {boolean} isWanted
   */
  follow(isWanted) {
    if (!isWanted) this.connection?.abort();
    else if (!this.connection) this.connect();
  }

  /** Whether every event since the first one is here. */
  get isComplete() {
    return this.data.length === this.since;
  }

  async connect() {
    const {signal} = this.connection = new AbortController();
    try {
      await this.read(signal);
    } catch (error) {
      if (!signal.aborted) this.error = ApiError.from(error);
    }
    if (!signal.aborted) {
      checkStatus();
      await new Promise(resolve => setTimeout(resolve, RECONNECT_MS));
    }
    this.connection = null;
    redraw();
  }

  /** @param {AbortSignal} signal */
  async read(signal) {
    const query = {since: this.since, history: this.history, local: Number(this.isLocal)};
    const {body} = await open(url(['events'], query), {signal});
    if (!body) return;
    this.error = undefined;
    redraw();
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const lines = (rest + chunk.value).split('\n');
      rest = lines.pop() ?? '';
      this.append(lines.filter(Boolean).map(line => JSON.parse(line)));
    }
  }

  /** @param {ClusterEvent[]} events */
  append(events) {
    if (!events.length) return;
    const restart = events.map(x => x.event === 'gap' && !x.lost).lastIndexOf(true);
    if (restart >= 0) {
      this.data = [];
      this.since = events[restart].seq;
      this.history = events[restart].history ?? '';
      this.append(events.slice(restart + 1));
      redraw();
      return;
    }
    this.history = events[events.length - 1].history ?? '';
    this.since = events[events.length - 1].seq;
    this.data = this.data.concat(events).slice(-RETAINED);
    if (!this.isLocal) checkStatus();
    redraw();
  }
}

export const clusterLog = new EventLog(false);
export const localLog = new EventLog(true);
