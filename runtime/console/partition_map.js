// A canvas with one cell per partition. The cells shrink until all fit on the screen.
import {h, redraw} from './dom.js';
import {plural} from './format.js';
import {FAINT, STAGES} from './map_colours.js';

/**
 * @typedef {object} MapOptions
 * @property {import('./types.js').RegionMap} map
 * @property {import('./map_colours.js').Colouring} colouring
 * @property {number[]} order The partition in each cell.
 * @property {Set<number>} marked Partitions that are moving or have just moved.
 * @property {number|undefined} selected
 * @property {(partition: number) => void} select
 */

const MAX_HEIGHT = 400;
const MAX_CELL = 60;
const COLUMN_STEP = 8;
const MIN_NUMBERED_CELL = 26;
const INK = '#141a26';

/** @type {number|undefined} */
let hovered;

/** @param {HTMLCanvasElement} canvas @param {number} count */
function grid(canvas, count) {
  const width = Math.max(canvas.clientWidth, MAX_CELL);
  for (let columns = COLUMN_STEP; ; columns += COLUMN_STEP) {
    const cell = Math.floor(width / columns);
    const isWidest = columns + COLUMN_STEP > width;
    const fillsWidth = Math.floor(width / (columns + COLUMN_STEP)) < cell;
    const height = Math.ceil(count / columns) * cell;
    if (isWidest || (fillsWidth && cell <= MAX_CELL && height <= MAX_HEIGHT))
      return {cell, columns, width, height};
  }
}

/** @param {HTMLCanvasElement} canvas @param {MapOptions} options */
function paint(canvas, {order, colouring, marked, selected}) {
  const {cell, columns, width, height} = grid(canvas, order.length);
  canvas.style.height = `${height}px`;
  canvas.width = width * devicePixelRatio;
  canvas.height = height * devicePixelRatio;
  const pen = canvas.getContext('2d');
  if (!pen) return;
  const {color, fontFamily} = getComputedStyle(canvas);
  pen.scale(devicePixelRatio, devicePixelRatio);
  Object.assign(pen, {font: `11px ${fontFamily}`, textAlign: 'center', textBaseline: 'middle'});
  const isNumbered = cell >= MIN_NUMBERED_CELL;
  const side = cell - (isNumbered ? 3 : cell > 3 ? 1 : 0);
  const corner = (/** @type {number} */ i) => [i % columns * cell, Math.floor(i / columns) * cell];

  for (const [index, partition] of order.entries()) {
    const [x, y] = corner(index);
    const colour = colouring.colour(partition);
    pen.fillStyle = colour;
    pen.fillRect(x, y, side, side);
    pen.fillStyle = colour === FAINT ? color : INK;
    if (isNumbered) pen.fillText(String(partition), x + side / 2, y + side / 2 + 1);
    if (marked.has(partition)) {
      const size = Math.min(10, side / 1.5);
      pen.fill(new Path2D(`M${x + side},${y}v${size}l${-size},${-size}Z`));
    }
  }
  if (selected !== undefined && selected < order.length) {
    const [x, y] = corner(order.indexOf(selected));
    const margin = isNumbered ? -1.5 : 3;
    Object.assign(pen, {strokeStyle: color, lineWidth: 3});
    pen.strokeRect(x - margin, y - margin, side + 2 * margin, side + 2 * margin);
  }
}

/** @param {MouseEvent} event @param {MapOptions} options */
function partitionAt({target, offsetX, offsetY}, {order}) {
  const {cell, columns} = grid(/** @type {HTMLCanvasElement} */ (target), order.length);
  const column = Math.floor(offsetX / cell);
  return column < columns ? order[Math.floor(offsetY / cell) * columns + column] : undefined;
}

/** @param {KeyboardEvent} event @param {MapOptions} options */
function selectByKey(event, options) {
  const {order, selected, select} = options;
  const count = order.length;
  const {columns} = grid(/** @type {HTMLCanvasElement} */ (event.target), count);
  const step = (/** @type {number} */ by) =>
    selected === undefined ? 0 : order.indexOf(selected) + by;
  const next = {ArrowLeft: step(-1), ArrowRight: step(1), ArrowUp: step(-columns),
    ArrowDown: step(columns), Home: 0, End: count - 1}[event.key];
  if (next === undefined || event.altKey) return;
  event.preventDefault();
  hovered = undefined;
  if (next < 0 || next >= count) return;
  options.selected = order[next]; // Another key may arrive before the next render.
  select(order[next]);
}

/** @param {number} [partition] */
function hover(partition) {
  if (partition !== hovered) redraw();
  hovered = partition;
}

/** @param {MapOptions} options */
function readout({map, colouring, selected}) {
  const partition = hovered ?? selected;
  if (partition === undefined || partition >= map.owners.length)
    return plural(map.owners.length, 'partition');
  return [`Partition ${partition}`, STAGES[map.stages[partition]].name,
    map.nodes[map.owners[partition]], colouring.note?.(partition)].filter(Boolean).join(' · ');
}

/** @param {MapOptions} options */
export function partitionMap(options) {
  const count = options.map.owners.length;
  return h('div.map', {},
    h('canvas', {
      tabindex: 0, role: 'application',
      'aria-label': `Map of ${plural(count, 'partition')}. The arrow keys select one.`,
      after: (/** @type {HTMLCanvasElement} */ canvas) => paint(canvas, options),
      onkeydown: (/** @type {KeyboardEvent} */ event) => selectByKey(event, options),
      onmousemove: (/** @type {MouseEvent} */ event) => hover(partitionAt(event, options)),
      onmouseleave: () => hover(),
      onclick: (/** @type {MouseEvent} */ event) => {
        const partition = partitionAt(event, options);
        if (partition !== undefined) options.select(partition);
      },
    }),
    h('ul.legend', {}, options.colouring.legend,
      options.marked.size > 0 && h('li.muted', {}, h('span.swatch.mark'), 'just moved or split')),
    h('p.readout.muted', {'aria-live': 'polite'}, readout(options)));
}
