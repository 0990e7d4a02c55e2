// Unfinished jobs: their requests, their calls, and what they wait for.
import {h} from './dom.js';
import * as format from './format.js';
import {facts, failure, table} from './widgets.js';

/** @typedef {import('./types.js').JobCall} JobCall */

/** @param {{type:string, region:string, key:string}} call */
const callText = ({type, region, key}) => `${type} to ${region} ${key}`.trim();

/** @param {unknown} message @param {string} [detail] */
const messageText = (message, detail) => h('div.message', {},
  message != null && h('code', {}, JSON.stringify(message)), detail && h('span.hint', {}, detail));

/** @param {JobCall} call */
const resultText = ({rejection, reply, detail}) =>
  rejection == null ? messageText(reply, detail) : `rejected: ${rejection}`;

/** @param {import('./types.js').Job} job @param {import('./dom.js').Child} [command] */
export function jobCard(job, command) {
  const progress = job.progress;
  return h('div.stack', {},
    facts([
      ['Job', [job.id, ' ', command]],
      ['Call', callText(job)],
      ['Request', messageText(job.message, job.detail)],
      ['Started by', progress?.started_by],
      ['Finished calls', progress && format.count(progress.finished_count)],
      ['Idle for', progress && format.duration(progress.idle_ms)],
      ['Waits for', progress?.waits_for],
      ['Open calls', progress?.open.map(callText).join(', ')],
    ]),
    progress?.error && failure({message: progress.error, hint: 'The last error of the job.'}),
    progress && progress.finished.length > 0 && h('div.cards', {}, table(progress.finished, [
      ['Latest finished calls', callText, 'text long'],
      ['Reply', resultText, 'text long'],
    ])));
}
