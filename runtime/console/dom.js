// Views describe elements with `h`. Rendering changes only what differs, so focus, scroll
// positions and form input survive a refresh. A string always becomes a text node.

/**
 * @typedef {{tag: string, props: Record<string, any>, children: (Description|string)[]}}
 *   Description
 * @typedef {Description|string|number|false|null|undefined} Child
 * @typedef {Child|Child[]} Content
 */

/** @type {WeakMap<Node, Description>} */
const rendered = new WeakMap();
/** @type {() => Content} */
let rootView = () => null;
let isScheduled = false;

/**
 * @param {string} selector A tag with optional classes, such as `p.muted`.
 * @param {Record<string, any>} props Attributes and `on...` handlers. `key` identifies the
 *   element among its siblings, and `after` receives the element after each render.
 * @param {...Content} content
 * @returns {Description}
 */
export function h(selector, props = {}, ...content) {
  const [tag, ...classes] = selector.split('.');
  // An absent child becomes empty text, so that its siblings keep their positions.
  const children = content.flat().map(child =>
    typeof child === 'number' ? String(child) : child || '');
  const names = [...classes, props.class].filter(Boolean).join(' ');
  return {tag, props: {...props, class: names || null}, children};
}

/** @param {HTMLElement} element @param {string} name @param {any} value */
function setProp(element, name, value) {
  if (name === 'style') {
    element.style.cssText = '';
    Object.assign(element.style, value);
  } else if (name.startsWith('on')) {
    Reflect.set(element, name, value);
  } else if (name === 'value') {
    Reflect.set(element, name, value ?? '');
  } else if (value == null || value === false) {
    element.removeAttribute(name);
  } else if (name !== 'key' && name !== 'after') {
    element.setAttribute(name, value === true ? '' : value);
  }
}

/** @param {Description|string} description */
function create(description) {
  if (typeof description === 'string') return document.createTextNode('');
  return ['svg', 'path'].includes(description.tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', description.tag)
    : document.createElement(description.tag);
}

/** @param {Node} node @param {Description|string} description @param {Function[]} hooks */
function update(node, description, hooks) {
  if (typeof description === 'string') {
    if (node.nodeValue !== description) node.nodeValue = description;
    return;
  }
  const element = /** @type {HTMLElement} */ (node);
  const before = rendered.get(node)?.props ?? {};
  const {props, children} = description;
  rendered.set(node, description);
  updateChildren(element, children, hooks);
  for (const name of Object.keys({...before, ...props}))
    if (props[name] !== before[name]) setProp(element, name, props[name]);
  if (props.after) hooks.push(() => props.after(element));
}

/**
 * Siblings are matched by tag and key, or by their position among those without a key.
 * @param {(Description|string)[]} siblings
 */
function identities(siblings) {
  let position = 0;
  return siblings.map(sibling => {
    if (typeof sibling === 'string') return `${position++}`;
    const {key} = sibling.props;
    return key == null ? `${position++} ${sibling.tag}` : `${sibling.tag} ${key}`;
  });
}

/** @param {Element} parent @param {(Description|string)[]} children @param {Function[]} hooks */
function updateChildren(parent, children, hooks) {
  // Elements that browser extensions add are left alone.
  const old = [...parent.childNodes].filter(node => node instanceof Text || rendered.has(node));
  const reusable = new Map(
    identities(old.map(node => rendered.get(node) ?? '')).map((id, i) => [id, old[i]]));
  const nodes = identities(children).map((id, i) => {
    const node = reusable.get(id) ?? create(children[i]);
    reusable.delete(id);
    return node;
  });
  const kept = new Set(nodes);
  old.filter(node => !kept.has(node)).forEach(node => node.remove());
  const remaining = new Set(old.filter(node => kept.has(node)));
  nodes.forEach((node, i) => {
    const [next = null] = remaining;
    if (node !== next) parent.insertBefore(node, next);
    remaining.delete(node);
    update(node, children[i], hooks);
  });
}

function render() {
  isScheduled = false;
  const focused = document.activeElement;
  /** @type {Function[]} */
  const hooks = [];
  updateChildren(document.body, h('body', {}, rootView()).children, hooks);
  // An element loses the focus when it changes places with a sibling.
  if (focused instanceof HTMLElement && focused !== document.activeElement)
    focused.focus({preventScroll: true});
  hooks.forEach(hook => hook());
}

/** Renders before the next frame. */
export function redraw() {
  if (!isScheduled) requestAnimationFrame(render);
  isScheduled = true;
}

/** @param {() => Content} view */
export function mount(view) {
  rootView = view;
  redraw();
}
