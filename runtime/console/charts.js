// Time series of rate, latency and errors, with a shared cursor.
import * as data from './data.js';
import {h, redraw} from './dom.js';
import * as format from './format.js';
import {loaded, muted, panel} from './widgets.js';

/**
 * @typedef {import('./types.js').Activity} Activity
 * @typedef {keyof Omit<import('./types.js').ActivityPoint, 'time_ms'>} Measure
 * @typedef {{name: string, text: (value: ?number|undefined) => string,
 *   series: {measure: Measure, label: string, tone: string}[]}} Chart
 */

const MIN_SPAN_MS = 60000;

/** @type {Chart[]} */
const CHARTS = [
  {name: 'Rate', text: format.short,
    series: [{measure: 'calls_per_second', label: 'calls/s', tone: 'info'}]},
  {name: 'Latency', text: format.duration,
    series: [{measure: 'p50_ms', label: 'p50', tone: 'info'},
      {measure: 'p99_ms', label: 'p99', tone: 'tail'}]},
  {name: 'Errors', text: format.short,
    series: [{measure: 'errors_per_second', label: 'errors/s', tone: 'bad'}]},
];

/**
 * The time that the pointer or the arrow keys have selected.
 * @type {number|undefined}
 */
let cursor;

/** @param {number} [time] */
function setCursor(time) {
  if (time !== cursor) redraw();
  cursor = time;
}

/**
 * A round number that is at least `value`.
 * @param {number} value
 */
function axisTop(value) {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6, 8].find(step => step * power >= value) ?? 10);
}

/**
 * Splits a series where data is missing, so that no line bridges an outage.
 * @param {Activity} activity @param {Measure} measure
 */
function segments({points, step_ms}, measure) {
  /** @type {{time: number, value: number}[][]} */
  const all = [];
  let previous = -Infinity;
  for (const {time_ms: time, [measure]: value} of points) {
    if (value == null) continue;
    if (time - previous > 1.5 * step_ms) all.push([]);
    all[all.length - 1].push({time, value});
    previous = time;
  }
  return all;
}

/** @param {Activity} activity @param {number} start @param {number} end */
const cursorHandlers = ({points, step_ms}, start, end) => ({
  onpointermove: (/** @type {PointerEvent & {currentTarget: Element}} */ event) => {
    const box = event.currentTarget.getBoundingClientRect();
    const time = start + (end - start) * (event.clientX - box.left) / box.width;
    setCursor(points.find(point => Math.abs(point.time_ms - time) <= step_ms / 2)?.time_ms);
  },
  onkeydown: (/** @type {KeyboardEvent} */ event) => {
    const step = {ArrowLeft: -1, ArrowRight: 1}[event.key];
    const index = points.findIndex(point => point.time_ms === (cursor ?? end));
    if (step) setCursor(points[index + step]?.time_ms ?? cursor);
  },
  onpointerleave: () => setCursor(),
  onblur: () => setCursor(),
});

/** @param {Chart} chart @param {Activity} activity */
function chartPanel({name, text, series}, activity) {
  const {points} = activity;
  const end = points.at(-1)?.time_ms ?? Date.now();
  const start = Math.min(points[0]?.time_ms ?? end, end - MIN_SPAN_MS);
  const peak = Math.max(
    0, ...series.flatMap(({measure}) => points.map(point => point[measure] ?? 0)));
  const top = axisTop(peak);
  const lines = series.map(line => peak ? line : {...line, tone: 'plain'});
  const x = (/** @type {number} */ time) => 100 * (time - start) / (end - start);
  const y = (/** @type {number} */ value) => 100 - 100 * value / top;
  const selected = points.find(point => point.time_ms === cursor);
  const shown = selected ?? points.at(-1);

  const paths = lines.flatMap(({measure, tone}) => segments(activity, measure).flatMap(run => {
    const line = `M${run.map(({time, value}) => `${x(time)},${y(value)}`).join('L')}`;
    return [h('path.area', {class: tone, d: `${line}V100H${x(run[0].time)}Z`}),
      h('path.line', {class: tone, d: `${line}h0`})];
  }));
  const readings = lines.map(({measure, label, tone}) => h('span.reading', {},
    h('strong', {}, text(shown?.[measure])), ' ', h('span', {class: tone}, label)));

  return panel(name, readings, h('div.chart', {},
    h('div.y-axis', {}, [text(top), text(top / 2), '0'].map(muted)),
    h('svg', {
      viewBox: '0 0 100 100', preserveAspectRatio: 'none', tabindex: 0, role: 'img',
      'aria-label': `${name} over time. The arrow keys select a time.`,
      ...cursorHandlers(activity, start, end),
    }, h('path.grid', {d: 'M0,0H100M0,50H100M0,100H100'}),
    selected && h('path.cursor', {d: `M${x(selected.time_ms)},0V100`}), paths),
    h('div.x-axis', {}, muted(format.time(start)),
      selected && h('strong', {}, format.time(selected.time_ms)), muted(format.time(end)))));
}

export const charts = (region = '', node = '') => loaded(data.activity(region, node), activity =>
  h('div.thirds', {}, CHARTS.map(chart => chartPanel(chart, activity))));
