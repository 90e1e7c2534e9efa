/** A minimal virtual DOM. Strings always become text nodes, and are never parsed as markup. */

type Attribute = string | number | boolean | null | undefined | ((event: never) => void);

export interface Piece {
  readonly tag: string;
  /** A `key` identifies a node among its siblings, so it keeps its DOM element when others are inserted before it. */
  readonly attributes: Readonly<Record<string, Attribute>>;
  readonly children: readonly Child[];
}

/** Null and false show nothing. */
export type Child = Piece | string | null | false;

export function piece(tag: string, attributes: Piece['attributes'] = {}, ...children: readonly Child[]): Piece {
  return { tag, attributes, children };
}

export function button(label: string, onclick: (event: Event) => unknown, attributes?: Piece['attributes']): Piece {
  return piece('button', { type: 'button', ...attributes, onclick }, label);
}
