// A health condition with its remedy.
import {h} from './dom.js';
import {badge, muted} from './widgets.js';

/** @param {import('./types.js').Problem} problem */
export function problemRow({what, step, urgent, remark, id}) {
  const tone = remark ? 'warn' : 'bad';
  // A command ends at punctuation or where the sentence continues.
  const parts = step.split(/(troupectl .*?)(?=[;,] | shows |$)/);
  return h('div.problem', {class: tone},
    badge(remark ? 'Note' : urgent ? 'Urgent' : 'Problem', tone),
    h('div', {}, h('strong', {}, what), id && muted(` ${id}`), h('p', {}, muted('Remedy: '),
      parts.map((part, i) => i % 2 ? h('code', {}, part) : part))));
}
