/** Defines writes that transactions may contain. Each must specify its sessions by ID, and have a small response. */
import type { Write } from './definition.ts';

/** The type of an operation's field, as an application or a JSON document supplies it. */
export type Kind = 'text' | 'number' | 'boolean' | 'texts' | 'object' | 'user limit' | 'any';
/** Field types by name. A name that ends in `?` is optional. */
export type Shape = Readonly<Record<string, Kind>>;

/** A write that transactions may contain. `W` is the application's form, with unencoded values and optional settings. */
export interface TxnPart<R extends { readonly type: string }, A, W extends { readonly type: R['type'] }>
  extends Write<R, A> {
  readonly idsOf: (request: R) => readonly string[];
  readonly shape: Shape;
  readonly commandOf: (write: W) => R;
}

export function part<R extends { readonly type: string }, A, W extends { readonly type: R['type'] }>(
  definition: Omit<TxnPart<R, A, W>, 'kind'>,
): TxnPart<R, A, W> {
  return { kind: 'write', ...definition };
}
