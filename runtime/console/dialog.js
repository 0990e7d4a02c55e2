// Every command is confirmed in this dialog, which first shows what it will do.
import {ApiError} from './api.js';
import {refreshAll} from './cache.js';
import {h, redraw} from './dom.js';
import {isLive, may} from './session.js';
import {button, failure} from './widgets.js';

/**
 * @typedef {object} Command
 * @property {string} title
 * @property {string} verb The text of the confirming button.
 * @property {() => import('./dom.js').Content} preview
 * @property {() => boolean} [isReady] Whether the preview is complete.
 * @property {() => Promise<unknown>} run
 * @property {string} done Announced after success.
 * @property {boolean} [losesData]
 *
 * @typedef {{command: Command, isRunning?: boolean, error?: ApiError}} Attempt
 */

const TOAST_MS = 6000;

/** @type {?Attempt} */
let current = null;
let toast = '';
let toastTimer = 0;

export function closeDialog() {
  current = null;
  redraw();
}

/** @param {string} text */
function announce(text) {
  toast = text;
  clearTimeout(toastTimer);
  if (text) toastTimer = setTimeout(() => announce(''), TOAST_MS);
  redraw();
}

/** @param {Attempt} attempt */
async function run(attempt) {
  if (attempt.isRunning) return;
  Object.assign(attempt, {isRunning: true, error: undefined});
  redraw();
  try {
    await attempt.command.run();
    announce(attempt.command.done);
    if (current === attempt) closeDialog();
  } catch (error) {
    attempt.error = ApiError.from(error);
    if (current !== attempt) announce(`${attempt.command.verb} failed: ${attempt.error.message}`);
  }
  attempt.isRunning = false;
  refreshAll();
}

/**
 * Only callers with the role `operate` get a button.
 * @param {Command} command
 */
export const commandButton = command => may('operate') && button(`${command.verb}…`, () => {
  current = {command};
  redraw();
}, {disabled: !isLive(), 'aria-label': command.title});

/** @param {Attempt} attempt */
function content(attempt) {
  const {command, isRunning, error} = attempt;
  return [
    h('h2', {id: 'dialog-title'}, command.title),
    h('div.preview', {}, command.preview()),
    error && failure(error),
    h('footer', {},
      button(isRunning ? 'Close' : 'Cancel', closeDialog, {autofocus: true}),
      button(command.verb, () => run(attempt), {
        class: command.losesData ? 'danger' : 'primary',
        disabled: !isLive() || command.isReady?.() === false,
        'aria-busy': String(Boolean(isRunning)),
      })),
  ];
}

/** @param {HTMLDialogElement} element */
function showOrHide(element) {
  if (current && !element.open) element.showModal();
  if (!current && element.open) element.close();
}

export const dialog = () => [
  h('dialog', {'aria-labelledby': 'dialog-title', oncancel: closeDialog, after: showOrHide},
    current && content(current)),
  h('div.toast', {role: 'status'}, toast && h('p', {}, toast)),
];
