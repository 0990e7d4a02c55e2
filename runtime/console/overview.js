// The first view: problems, traffic, nodes, regions and the latest events.
import {charts} from './charts.js';
import * as data from './data.js';
import {commandButton} from './dialog.js';
import {h} from './dom.js';
import {recentEvents} from './events.js';
import * as format from './format.js';
import {isRunning} from './names.js';
import {nodeTable} from './nodes.js';
import {rebalance} from './placement_commands.js';
import {problemRow} from './problems.js';
import {regionTable} from './regions.js';
import {isConnected, isLive, session} from './session.js';
import {badge, heading, loaded, muted, paged, panel} from './widgets.js';

function totals() {
  const nodes = data.nodes().data ?? [];
  const regions = data.regions().data ?? [];
  const running = format.sum(regions.map(region => region.running));
  const partitions = format.sum(regions.map(region => region.settings.partitions));
  const lacking = format.sum(regions.map(region => region.under_replicated ?? 0));
  const replicas = `${format.count(lacking)} under-replicated`;
  return [muted([
    `${nodes.filter(isRunning).length} of ${format.plural(nodes.length, 'node')} up`,
    `${format.count(running)} of ${format.plural(partitions, 'partition')} running`,
    `leader ${session.status?.leader ?? 'unknown'}`,
  ].join(' · ')), lacking ? badge(replicas, 'warn') : muted(`· ${replicas}`)];
}

const problems = () => h('section', {'aria-label': 'Problems', class: isConnected() && 'current'},
  loaded(data.health(), health => [
    health.healthy && isLive() &&
      h('div.problem.good', {}, badge('Healthy', 'good'), h('strong', {}, 'No problems found')),
    paged('problems', health.problems, 5, rows => rows.map(problemRow)),
  ]));

export const overviewView = () => [
  heading('Overview', isLive() && totals()),
  problems(),
  charts(),
  panel('Nodes', null, nodeTable()),
  panel('Regions', commandButton(rebalance()), regionTable()),
  recentEvents({}),
];
