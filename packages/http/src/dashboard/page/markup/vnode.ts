/** A minimal virtual DOM. Strings always become text nodes, and are never parsed as markup. */

type Attribute = string | number | boolean | null | undefined | ((event: never) => void);

export interface VNode {
  readonly tag: string;
  /** A `key` identifies a node among its siblings, so it keeps its DOM element when others are inserted before it. */
  readonly attributes: Readonly<Record<string, Attribute>>;
  readonly children: readonly Child[];
}

/** Null and false show nothing. */
export type Child = VNode | string | null | false;

export function vnode(tag: string, attributes: VNode['attributes'] = {}, ...children: readonly Child[]): VNode {
  return { tag, attributes, children };
}

export function button(label: string, onclick: (event: Event) => unknown, attributes?: VNode['attributes']): VNode {
  return vnode('button', { type: 'button', ...attributes, onclick }, label);
}
