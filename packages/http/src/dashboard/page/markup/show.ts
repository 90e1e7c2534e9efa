import type { Child, VNode } from './vnode.ts';

const svgTags = new Set(['svg', 'path', 'circle', 'line']);
/** The virtual node that each element last rendered. */
const shown = new WeakMap<Element, VNode>();

/**
 * Updates an element's children to match the virtual nodes. Unchanged DOM nodes are kept, so focus, selection and
 * scroll positions survive the redraw every second.
 */
export function show(parent: Element, children: readonly Child[]): void {
  const keyed = new Map<unknown, Element>();
  for (const element of parent.children) {
    const key = shown.get(element)?.attributes.key;
    if (key !== undefined) keyed.set(key, element);
  }
  let next = parent.firstChild;
  for (const child of children) {
    if (child === null || child === false) continue;
    const node = typeof child === 'string' ? textFrom(next, child) : elementFrom(next, child, keyed);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
  while (next !== null) {
    const { nextSibling }: ChildNode = next;
    next.remove();
    next = nextSibling;
  }
}

function textFrom(node: ChildNode | null, text: string): ChildNode {
  if (!(node instanceof Text)) return document.createTextNode(text);
  if (node.data !== text) node.data = text;
  return node;
}

function elementFrom(next: ChildNode | null, vnode: VNode, keyed: Map<unknown, Element>): Element {
  const { key } = vnode.attributes;
  const there = key === undefined ? next : keyed.get(key);
  keyed.delete(key);
  const before = there instanceof Element ? shown.get(there) : undefined;
  const fits = there instanceof Element && before?.tag === vnode.tag && before.attributes.key === key;
  const element = fits ? there : create(vnode.tag);
  setAttributes(element, vnode.attributes, fits ? before?.attributes : undefined);
  shown.set(element, vnode);
  show(element, vnode.children);
  return element;
}

function create(tag: string): Element {
  return svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
}

function setAttributes(element: Element, now: VNode['attributes'], before: VNode['attributes'] = {}): void {
  for (const name of new Set([...Object.keys(before), ...Object.keys(now)])) {
    const value = now[name];
    if (name === 'key' || value === before[name]) continue;
    if (name.startsWith('on')) Object.assign(element, { [name]: value ?? null });
    else if (value === undefined || value === null || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? '' : String(value));
  }
}
