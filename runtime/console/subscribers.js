// The subscribers of one region, and its keys with the most.
import * as data from './data.js';
import {h} from './dom.js';
import * as format from './format.js';
import {mayIn} from './session.js';
import {badge, empty, facts, panel, table} from './widgets.js';

/**
 * Null unless the region publishes.
 * @param {string} region
 */
export function subscriberPanel(region) {
  const count = data.subscribers(region).data;
  if (!count?.publishes) return null;
  const silent = count.unanswered_partitions;
  return panel('Subscribers',
    silent ? badge(`${format.plural(silent, 'partition')} did not answer`, 'warn') : null,
    h('div.halves', {},
      facts([
        ['Subscribers', format.count(count.subscribers)],
        ['Keys', format.count(count.keys)],
        ['Unacknowledged', format.bytes(count.queued_bytes)],
      ]),
      !count.keys ? empty('Nobody has subscribed.')
        : !mayIn('data', region) ? empty('Keys need the role data.')
          : table(count.largest, [
            ['Key', row => row.key, 'text'],
            ['Subscribers', row => format.count(row.subscribers), 'number'],
          ], row => ({key: row.key}))));
}
