// What surrounds every view: navigation, the cluster's condition and the theme.
import {token} from './api.js';
import * as data from './data.js';
import {dialog} from './dialog.js';
import {h} from './dom.js';
import {entitiesView} from './entities.js';
import {eventsView} from './events.js';
import * as format from './format.js';
import {nodesView} from './nodes.js';
import {overviewView} from './overview.js';
import {rebalancingView} from './rebalancing.js';
import {regionsView} from './regions.js';
import {currentView, href} from './route.js';
import {isConnected, isLive, may, session} from './session.js';
import {signInView, signOut} from './sign_in.js';
import {badge, button, empty, link, muted, select} from './widgets.js';

/** @type {[string, () => import('./dom.js').Content][]} */
const VIEWS = [
  ['overview', overviewView], ['rebalancing', rebalancingView], ['nodes', nodesView],
  ['regions', regionsView], ['entities', entitiesView], ['events', eventsView],
];

/** @returns {[string, import('./widgets.js').Tone]} */
function condition() {
  const health = may('read') ? data.health() : {};
  if (!isConnected()) return ['Disconnected', 'bad'];
  if (!isLive()) return ['No quorum', 'bad'];
  if (health.error) return ['Health unknown', 'warn'];
  if (!health.data) return ['Connected', 'plain'];
  const count = health.data.problems.filter(problem => !problem.remark).length;
  return count ? [format.plural(count, 'problem'), 'bad'] : ['Healthy', 'good'];
}

function staleBanner() {
  const {error, status, answeredAt} = session;
  const reason = isConnected()
    ? `${status?.node.name} has no contact with a majority of the cluster`
    : error?.message ?? 'Reconnecting';
  const asOf = format.time(answeredAt - (status?.age_ms ?? 0));
  return h('p.banner', {role: 'alert'}, h('strong', {}, `${reason}. `),
    answeredAt ? `This view is from ${asOf} and may be wrong.` : 'Trying again.');
}

function themeControl() {
  const theme = localStorage.getItem('theme') ?? '';
  document.documentElement.style.colorScheme = theme;
  return select('Theme', theme, [['', 'System'], ['light', 'Light'], ['dark', 'Dark']],
    choice => localStorage.setItem('theme', choice));
}

/** @param {...import('./dom.js').Content} content */
const topBar = (...content) => h('header.top', {},
  button('Skip to content', () => document.querySelector('main')?.focus(), {class: 'skip'}),
  h('span.brand', {}, h('img', {src: 'console/icon.svg', alt: ''}), 'troupe'), ...content);

/** @param {?import('./types.js').Status} status */
const footer = status => h('footer.bottom', {key: 'footer'},
  muted(status && [`Cluster ${status.cluster_id}`, `served by ${status.node.name}`,
    `updated ${format.time(session.answeredAt)}`].join(' · ')),
  themeControl());

export function shell() {
  const {caller, error, status} = session;
  if (error?.status === 401) {
    document.title = 'Sign in · troupe';
    return [topBar(), h('main', {tabindex: -1}, signInView()), footer(null)];
  }
  if (!caller) return [topBar(), error ? staleBanner() : empty('Connecting…'), footer(null)];

  if (may('read')) {
    // All views need these, so they stay cached.
    data.nodes();
    data.regions();
  }
  const views = VIEWS.filter(([name]) => may('read') || name === 'entities');
  const [current, view] = views.find(([name]) => name === currentView()) ?? views[0];
  const [summary, tone] = condition();
  document.title = `${tone === 'bad' ? `(${summary}) ` : ''}${format.title(current)} · troupe`;
  return [
    topBar(
      h('nav', {'aria-label': 'Views'}, views.map(([name]) => h('a',
        {href: href(name), 'aria-current': name === current && 'page'}, format.title(name)))),
      h('div.tools', {},
        h('span.condition', {role: 'status'}, link(badge(summary, tone), 'overview')),
        caller.name && muted(caller.name),
        token.get() && button('Sign out', signOut))),
    !isLive() && staleBanner(),
    h('main', {tabindex: -1, class: !isLive() && 'stale'}, h('div.stack', {key: current}, view())),
    footer(status),
    ...dialog(),
  ];
}
