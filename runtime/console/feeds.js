// Streams that feed regions: their lag, their failing messages and the commands for both.
import {post, url} from './api.js';
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import * as format from './format.js';
import {nodeLink, partitionLink, regionLink} from './names.js';
import {badge, facts, loaded, paged, panel, table} from './widgets.js';

/** @typedef {import('./types.js').Feed} Feed */
/** @typedef {import('./types.js').FailingMessage & {region: string, stream: string}} Failing */

/** @param {Feed} feed */
function pauseOrResume({region, stream, state}) {
  const verb = state === 'paused' ? 'Resume' : 'Pause';
  return commandButton({
    title: `${verb} feed ${stream}`,
    verb,
    preview: () => h('p', {}, state === 'paused'
      ? `Delivery to ${region} continues where it stopped.`
      : `Delivery to ${region} stops. Messages wait for as long as the stream retains them.`),
    run: () => post(url(['feeds', region, stream, verb.toLowerCase()])),
    done: `The feed ${stream} was ${verb.toLowerCase()}d.`,
  });
}

/** @param {Failing} message @param {'Retry'|'Skip'} verb */
const resolve = ({region, stream, partition, number, why}, verb) => commandButton({
  title: `${verb} message ${number} of ${stream}`,
  verb,
  losesData: verb === 'Skip',
  preview: () => [
    h('p', {}, verb === 'Skip'
      ? 'The partition continues without processing this message.'
      : 'The message is delivered again now.'),
    facts([['Partition', `${region}/${partition}`], ['Last error', why]]),
  ],
  run: () => post(url(['feeds', region, stream, verb.toLowerCase()], {number})),
  done: `Message ${number} was ${verb === 'Skip' ? 'skipped' : 'delivered again'}.`,
});

/** @param {Feed[]} feeds */
const feedTable = feeds => table(feeds, [
  ['Stream', feed => feed.stream, 'text'],
  ['Region', feed => regionLink(feed.region), 'text'],
  ['State', ({state, why}) => [
    badge(state, state === 'reading' ? 'good' : state === 'paused' ? 'warn' : 'bad'),
    why && h('span.hint', {}, why)], 'text'],
  ['Reader', feed => nodeLink(feed.reader)],
  ['Lag', feed => format.count(feed.lag), 'number'],
  ['Oldest pending', feed => format.duration(feed.oldest_s && feed.oldest_s * 1000), 'number'],
  ['Position', feed => format.count(feed.position), 'number'],
  ['Newest', feed => format.count(feed.last), 'number'],
  ['', pauseOrResume, 'number'],
], feed => ({key: `${feed.region}/${feed.stream}`}));

/** @param {Failing[]} messages */
const failingTable = messages => table(messages, [
  ['Failing message', row => badge(`${row.stream} ${row.number}`, 'bad')],
  ['Partition', partitionLink],
  ['Tries', row => row.tries, 'number'],
  ['Error', row => row.why, 'text long'],
  ['', row => [resolve(row, 'Retry'), ' ', resolve(row, 'Skip')], 'number long'],
], row => ({key: `${row.region}/${row.stream}/${row.number}`}));

/**
 * Absent without feeds.
 * @param {string} only A region, or empty for all.
 */
export function feedPanel(only) {
  const all = data.feeds();
  const feeds = all.data?.feeds.filter(feed => !only || feed.region === only) ?? [];
  if (!feeds.length && !all.error) return null;
  const messages = feeds.flatMap(({region, stream, failing = []}) =>
    failing.map(message => ({...message, region, stream})));
  return panel('Feeds', null, loaded(all, () => h('div.cards', {},
    feedTable(feeds), messages.length > 0 && paged('failing', messages, 5, failingTable))));
}
