// The prompt for a token.
import {token} from './api.js';
import {refreshAll} from './cache.js';
import {h, redraw} from './dom.js';
import {session} from './session.js';
import {failure, field, form, muted, panel} from './widgets.js';

let isMalformed = false;

/** @param {Record<string, string>} values */
function signIn(values) {
  const text = values.token.trim();
  isMalformed = !/^[!-~]+$/.test(text);
  if (isMalformed) return redraw();
  token.set(text);
  Object.assign(session, {caller: null, error: null});
  refreshAll();
}

export function signOut() {
  token.clear();
  location.reload();
}

/** @param {HTMLElement} element */
function takeIdleFocus(element) {
  if (document.activeElement === document.body) element.focus();
}

export function signInView() {
  const error = isMalformed ? {message: 'A token is one word.'} : token.get() && session.error;
  return h('div.sign-in', {}, panel('Sign in', null, form({}, signIn,
    h('div.fields', {}, field('Access token',
      h('input', {name: 'token', type: 'password', required: true, after: takeIdleFocus}))),
    error && failure({message: error.message}),
    h('p.more', {}, h('button.primary', {}, 'Sign in'),
      muted('The token is kept until you close this tab.')))));
}
