/** Writes that may be part of a transaction: on sessions that are named, with small answers. */
import type { Write } from './definition.ts';

/** What a member of an operation may be, where an application or a JSON document gives it. */
export type Kind = 'text' | 'number' | 'boolean' | 'texts' | 'object' | 'user limit' | 'any';
/** Members by name; those that end in `?` may be missing. */
export type Shape = Readonly<Record<string, Kind>>;

/** A write as it stands in a transaction that an application gives: values instead of bytes, and only what is not the default. */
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
