/**
 * The encoding of changes to the members of a collection, such as a Redis hash or list. Each change is a u8 type, then
 * the fields below. Names and values are prefixed with their u32 length.
 *
 * - 0 put: name, value
 * - 1 put: f64 score, name, value
 * - 2 delete: name
 * - 3 insert: u32 rank, value
 * - 4 remove: u32 from, u32 to
 */
import { plainBytes } from '../../bytes/in-place.ts';
import { malformed } from '../../bytes/pack.ts';
import { pooledBytes } from '../../bytes/pooled-bytes.ts';
import type { CollectionKind, MemberChange } from '../../collection.ts';
import type { StoreCommand } from './store-body.ts';

export const collectionPageBytes = { min: 128, standard: 4_096, max: 16_384 } as const;

/** Creates, changes or renames a collection. */
export interface CollectionEffect {
  readonly type: 'collection';
  readonly kind: CollectionKind;
  /**
   * The collection's ID before this effect; null if it is new. If it differs from `store.id`, the effect is a rename,
   * and another effect committed atomically with it must delete or overwrite the old ID.
   */
  readonly source: string | null;
  /** The size of the pages that store the members. Applies only to a new collection. */
  readonly pageBytes: number;
  /** The collection's ID and metadata. `store.data` holds the encoded member changes. */
  readonly store: StoreCommand;
}

export function collectionEffect(
  store: StoreCommand,
  kind: CollectionKind,
  source: string | null,
  pageBytes: number = collectionPageBytes.standard,
): CollectionEffect {
  return { type: 'collection', kind, source, pageBytes, store };
}

const codes = { put: 0, putWithScore: 1, delete: 2, insert: 3, remove: 4 } as const;
const none = new Uint8Array(0);

export function memberChangeBytes(change: MemberChange): number {
  if (change.type === 'put') return (Object.is(change.score, 0) ? 9 : 17) + change.name.length + change.value.length;
  if (change.type === 'delete') return 5 + change.name.length;
  return change.type === 'insert' ? 9 + change.value.length : 9;
}

export function encodeMemberChanges(changes: readonly MemberChange[]): Uint8Array {
  const data = pooledBytes(changes.reduce((sum, change) => sum + memberChangeBytes(change), 0));
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  let at = 0;
  const integer = (value: number): void => {
    view.setUint32(at, value);
    at += 4;
  };
  const bytes = (value: Uint8Array): void => {
    integer(value.length);
    data.set(value, at);
    at += value.length;
  };
  for (const change of changes) {
    if (change.type === 'put' && !Object.is(change.score, 0)) {
      data[at] = codes.putWithScore;
      view.setFloat64(at + 1, change.score);
      at += 9;
    } else data[at++] = codes[change.type];
    if (change.type === 'remove') {
      integer(change.from);
      integer(change.to);
      continue;
    }
    if (change.type === 'insert') integer(change.rank);
    else bytes(change.name);
    if (change.type !== 'delete') bytes(change.value);
  }
  return data;
}

/** Names and values are views of `encoded`. @throws {RequestError} VALIDATION */
export function* decodeMemberChanges(encoded: Uint8Array): Generator<MemberChange> {
  const data = plainBytes(encoded);
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  let at = 0;
  const take = (length: number): number => {
    at += length;
    if (at > data.length) throw malformed('a member change', 'it ends too early');
    return at - length;
  };
  const integer = (): number => view.getUint32(take(4));
  const bytes = (): Uint8Array => {
    const start = take(integer());
    return start === at ? none : data.subarray(start, at);
  };
  while (at < data.length) {
    const code = data[at++];
    if (code === codes.put || code === codes.putWithScore) {
      const score = code === codes.put ? 0 : view.getFloat64(take(8));
      yield { type: 'put', name: bytes(), value: bytes(), score };
    } else if (code === codes.delete) yield { type: 'delete', name: bytes() };
    else if (code === codes.insert) yield { type: 'insert', rank: integer(), value: bytes() };
    else if (code === codes.remove) yield { type: 'remove', from: integer(), to: integer() };
    else throw malformed('a member change', `its type is ${code}`);
  }
}
