/**
 * The root record of a Redis collection: f64 collection ID, u8 kind, u16 page size, f64 next page number, f64 next
 * insertion number, and three B+tree root pages, each after its u16 length. A small collection needs no other record.
 */

import { viewOf } from '@holdfast/base';
import { type CollectionKind, collectionKinds, knownKinds, pooledBytes } from '@holdfast/protocol';
import { FIRST_ENTRY, Page, pageTypes } from './page.ts';

export const headAt = { kind: 8, pageBytes: 9, nextPage: 11, nextSequence: 19, roots: 27 } as const;

export const leafTypes: Readonly<Record<CollectionKind, number>> = {
  hash: pageTypes.hashed,
  set: pageTypes.hashed,
  list: pageTypes.positional,
  zset: pageTypes.scored,
  stream: pageTypes.scored,
};

export interface Head {
  readonly id: number;
  readonly kind: CollectionKind;
  readonly pageBytes: number;
  nextPage: number;
  nextSequence: number;
  /** A branch used as a stack of detached subtrees that are yet to be freed. */
  garbage: Page;
  members: Page;
  /** For sorted sets only: the root of the tree that maps members to scores. */
  index: Page;
}

export function newHead(id: number, kind: CollectionKind, pageBytes: number): Head {
  return {
    id,
    kind,
    pageBytes,
    nextPage: 0,
    nextSequence: 0,
    garbage: Page.empty(pageTypes.branch),
    members: Page.empty(leafTypes[kind]),
    index: Page.empty(pageTypes.hashed),
  };
}

export function encodeHead(head: Head): Uint8Array {
  const roots = [head.garbage, head.members, head.index];
  const data = pooledBytes(roots.reduce<number>((sum, { end }) => sum + 2 + end, headAt.roots));
  const view = viewOf(data);
  view.setFloat64(0, head.id);
  view.setUint8(headAt.kind, collectionKinds.indexOf(head.kind));
  view.setUint16(headAt.pageBytes, head.pageBytes);
  view.setFloat64(headAt.nextPage, head.nextPage);
  view.setFloat64(headAt.nextSequence, head.nextSequence);
  let at = headAt.roots;
  for (const root of roots) {
    view.setUint16(at, root.end);
    data.set(root.data, at + 2);
    at += 2 + root.end;
  }
  return data;
}

export function decodeHead(data: Uint8Array): Head {
  const view = viewOf(data);
  let at = headAt.roots;
  const nextRoot = (): Page => {
    const start = at + 2;
    at += 2 + view.getUint16(at);
    return new Page(data.subarray(start, at));
  };
  return {
    id: view.getFloat64(0),
    kind: collectionKindOf(data),
    pageBytes: view.getUint16(headAt.pageBytes),
    nextPage: view.getFloat64(headAt.nextPage),
    nextSequence: view.getFloat64(headAt.nextSequence),
    garbage: nextRoot(),
    members: nextRoot(),
    index: nextRoot(),
  };
}

export function collectionKindOf(head: Uint8Array): CollectionKind {
  const kind = knownKinds()[head[headAt.kind] as number];
  if (kind === undefined) throw new Error('the record is not the head of a collection');
  return kind;
}

export function mayHavePages(head: Uint8Array): boolean {
  return viewOf(head).getFloat64(headAt.nextPage) > 0;
}

export function hasGarbage(head: Uint8Array): boolean {
  return viewOf(head).getUint16(headAt.roots) > FIRST_ENTRY;
}
