import assert from 'node:assert/strict';
import {
  type Collection,
  type CollectionKind,
  type Command,
  collectionEffect,
  type Effect,
  encodeMemberChanges,
  encodeValue,
  type MemberChange,
  type StoreSettings,
  storeCommand,
} from '@holdfast/protocol';
import { openCollection } from '../src/index.ts';
import type { Driven } from './harness.ts';

const none = new Uint8Array(0);

export function effects(...operations: Effect[]): Command {
  return { type: 'effects', revision: null, operations, causes: [], output: none };
}

export function edit(
  id: string,
  kind: CollectionKind,
  source: string | null,
  changes: readonly MemberChange[],
  { pageBytes = 128, ...settings }: StoreSettings & { readonly pageBytes?: number } = {},
): Effect {
  return collectionEffect(storeCommand(id, encodeMemberChanges(changes), settings), kind, source, pageBytes);
}

/** `number` is the value in a hash, the rank in a list, and the score in a sorted set. */
export function addition(kind: CollectionKind, name: string, number: number): MemberChange {
  if (kind === 'list') return { type: 'insert', rank: number, value: encodeValue(name) };
  return { type: 'put', name: nameIn(kind, name), value: kind === 'hash' ? encodeValue(number) : none, score: number };
}

export function additions(kind: CollectionKind, count: number): MemberChange[] {
  return Array.from({ length: count }, (_, i) => addition(kind, `m${i}`, i));
}

export function nameIn(kind: CollectionKind, name: string): Uint8Array {
  return kind === 'zset' ? Buffer.from(name) : encodeValue(name);
}

export function collectionAt({ machine }: Driven, id: string): Collection {
  return openCollection(machine.get(id)?.data ?? assert.fail(`${id} is missing`), machine.readPage);
}

/** Returns the number of commands that it took. */
export function reclaimAll(node: Driven, pages = 50): number {
  let steps = 0;
  for (; node.machine.hasGarbage; steps++) node.done(1, { type: 'reclaim', pages });
  return steps;
}

/** The hashes cover hidden records too. */
export function assertEmpty(node: Driven): void {
  reclaimAll(node);
  assert.deepEqual(new Set(node.machine.shardHashes()), new Set(['0'.repeat(16)]));
}
