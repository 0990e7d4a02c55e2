// Requests to the node that served the page.

/** @typedef {Record<string, string|number|null|undefined>} Query */

export class ApiError extends Error {
  /** @param {string} message @param {number} status 0 if the node did not answer. */
  constructor(message, status = 0, hint = '') {
    super(message);
    this.status = status;
    this.hint = hint;
  }

  /** @param {unknown} thrown */
  static from(thrown) {
    return thrown instanceof ApiError ? thrown : new ApiError('The node does not answer');
  }
}

// Session storage is private to the tab. Unlike a cookie, other sites cannot make use of it.
export const token = {
  get: () => sessionStorage.getItem('token'),
  /** @param {string} value */
  set: value => sessionStorage.setItem('token', value),
  clear: () => sessionStorage.removeItem('token'),
};

/**
 * Omits empty values.
 * @param {Query} query
 */
export function queryString(query) {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value == null || value === '' ? [] : [name, value].map(encodeURIComponent).join('='));
  return pairs.length ? `?${pairs.join('&')}` : '';
}

/** @param {(string|number)[]} segments @param {Query} query */
export function url(segments, query = {}) {
  return `v1/${segments.map(encodeURIComponent).join('/')}${queryString(query)}`;
}

/**
 * Integers that a double would round become strings.
 * @param {string} text
 */
function parseJson(text) {
  if (!/[:,[]-?\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, word =>
    /^-?\d+$/.test(word) && !Number.isSafeInteger(Number(word)) ? `"${word}"` : word));
}

/** @param {string} address @param {RequestInit} options */
export async function open(address, options) {
  const headers = token.get() ? {Authorization: `Bearer ${token.get()}`} : undefined;
  const response = await fetch(address,
    {...options, headers, cache: 'no-store', redirect: 'error'});
  if (response.ok) return response;
  const error = await response.json().catch(() => ({}));
  throw new ApiError(error.detail ?? `HTTP status ${response.status}`, response.status, error.hint);
}

/** @param {string} address @param {RequestInit} options @param {number} timeoutMs */
async function request(address, options, timeoutMs) {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), timeoutMs);
  try {
    const response = await open(address, {...options, signal: controller.signal});
    return parseJson(await response.text());
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string} address */
export const get = (address, timeoutMs = 15000) => request(address, {}, timeoutMs);

/** @param {string} address @param {string} [body] */
export async function post(address, body) {
  try {
    return await request(address, {method: 'POST', body}, 60000);
  } catch (error) {
    if (error instanceof ApiError) throw error;
    throw new ApiError('The node does not answer', 0, 'The request may have taken effect');
  }
}
