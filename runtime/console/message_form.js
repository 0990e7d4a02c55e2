// Sends one of a region's message types to a key, and shows the reply.
import {ApiError, post, url} from './api.js';
import {refreshAll} from './cache.js';
import {h, redraw} from './dom.js';
import {messageBlock} from './entity.js';
import * as format from './format.js';
import {encodeMessage, fieldControl} from './message_fields.js';
import {parameter, setParameters} from './route.js';
import {isLive} from './session.js';
import {empty, failure, form, muted, panel, select} from './widgets.js';

/**
 * @typedef {{formId: string, isRunning: boolean, time: number, error?: ApiError,
 *   reply?: import('./types.js').EntityItem & {node: string}}} Exchange
 */

/** @type {?Exchange} */
let latest = null;

/** @param {string} formId @param {() => Promise<Exchange['reply']>} request */
async function send(formId, request) {
  if (latest?.formId === formId && latest.isRunning) return;
  /** @type {Exchange} */
  const exchange = {formId, isRunning: true, time: Date.now()};
  latest = exchange;
  redraw();
  try {
    exchange.reply = await request();
  } catch (error) {
    exchange.error = ApiError.from(error);
  }
  exchange.isRunning = false;
  refreshAll();
}

/** @param {Exchange} exchange */
function outcome({error, reply, time}) {
  if (error) return failure(error);
  return reply && [
    h('p.notice.good', {}, `Sent at ${format.time(time)}. `,
      reply.type ? `The reply is ${reply.type}.` : 'It was processed without a reply.'),
    messageBlock(reply),
  ];
}

/** @param {string} region @param {string} key @param {import('./types.js').RegionSchema} schema */
export function messagePanel(region, key, schema) {
  const {messages} = schema;
  if (!messages.length) return panel('Send a message', null, empty('It has no public messages.'));
  const {type, read_only} = messages.find(one => one.type === parameter('type')) ?? messages[0];
  const fields = schema.types[type]?.fields ?? [];
  const formId = JSON.stringify([region, key, type]);
  const exchange = latest?.formId === formId ? latest : null;
  /** @param {Record<string, string>} values */
  const submit = values => send(formId, () => post(url(['regions', region, 'send'], {key}),
    `{"type":"${type}","message":${encodeMessage(schema, fields, values)}}`));

  return panel('Send a message',
    select('Type', type, messages.map(one => one.type), name => setParameters({type: name})),
    form({key: formId}, submit,
      fields.length > 0 && h('div.fields', {}, fields.map(one => fieldControl(schema, one))),
      h('p.more', {},
        h('button.primary',
          {disabled: !isLive(), 'aria-busy': String(Boolean(exchange?.isRunning))}, 'Send'),
        muted(`${read_only ? 'Only reads' : 'May change'} the state of ${key}`))),
    h('div.reply', {'aria-live': 'polite'}, exchange && outcome(exchange)));
}
