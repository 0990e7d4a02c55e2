// Starts the console and connects it to the browser's events.
import {dropUnused} from './cache.js';
import {closeDialog} from './dialog.js';
import {mount, redraw} from './dom.js';
import {clusterLog, localLog} from './event_log.js';
import {currentView, parameter} from './route.js';
import {may, session, startSession} from './session.js';
import {shell} from './shell.js';

// A browser opens only six connections to a host, so hidden tabs give up their streams.
function updateStreams() {
  const canFollow = may('read') && !session.error && !document.hidden;
  clusterLog.follow(canFollow);
  localLog.follow(canFollow && currentView() === 'events' && Boolean(parameter('local')));
}

addEventListener('hashchange', () => {
  closeDialog();
  scrollTo(0, 0);
  redraw();
});
// The first click of a double click may be answered before the second, which must not act again.
addEventListener('click', event => {
  const isAction = event.target instanceof Element
    && event.target.closest(':is(form, dialog) button');
  if (!isAction || event.detail < 2) return;
  event.preventDefault();
  event.stopPropagation();
}, {capture: true});
addEventListener('resize', redraw);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', redraw);
document.addEventListener('visibilitychange', updateStreams);

mount(() => {
  const content = shell();
  dropUnused();
  updateStreams();
  return content;
});
startSession();
