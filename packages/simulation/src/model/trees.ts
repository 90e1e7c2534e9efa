/** Models collections as plain arrays. The product stores them as trees of pages. */
import {
  type CollectionKind,
  type CollectionMember,
  decodeStreamRow,
  encodeValue,
  formatStreamId,
  type MemberChange,
} from '@holdfast/protocol';
import { encodeText } from '@holdfast/redis/values';
import type { Session } from './history.ts';

const none = new Uint8Array(0);

export function changeTree(
  kind: CollectionKind,
  before: readonly CollectionMember[],
  changes: Iterable<MemberChange>,
): Pick<Session, 'data' | 'tree'> {
  const members = [...before];
  changeMembers(kind, members, changes);
  return { tree: { kind, members }, data: nativeData(kind, kind === 'stream' ? entriesOf(members) : members) };
}

/** Applies `changes` to `members` in place, copying their bytes. */
export function changeMembers(
  kind: CollectionKind,
  members: CollectionMember[],
  changes: Iterable<MemberChange>,
): void {
  for (const change of changes) {
    if (change.type === 'remove') members.splice(change.from, change.to - change.from);
    else if (change.type === 'insert')
      members.splice(change.rank, 0, { name: none, value: Uint8Array.from(change.value), score: 0 });
    else {
      const at = members.findIndex(({ name }) => Buffer.compare(name, change.name) === 0);
      const added =
        change.type === 'put'
          ? [{ name: Uint8Array.from(change.name), value: Uint8Array.from(change.value), score: change.score }]
          : [];
      members.splice(at < 0 ? members.length : at, 1, ...added);
      if (kind === 'zset') members.sort((a, b) => a.score - b.score || Buffer.compare(a.name, b.name));
      if (kind === 'stream') members.sort((a, b) => Buffer.compare(a.name, b.name));
    }
  }
}

/** A stream's entries, each encoded as a pair of its ID and its fields. */
function entriesOf(rows: readonly CollectionMember[]): CollectionMember[] {
  return rows.flatMap((member) => {
    const row = decodeStreamRow(member);
    if (row.type !== 'entry') return [];
    const value = Buffer.concat([Uint8Array.of(0x92), encodeValue(formatStreamId(row.id)), member.value]);
    return { name: none, value, score: 0 };
  });
}

/** Encodes a collection as MessagePack: a map for a hash, [member, score] pairs for a sorted set, otherwise an array. */
function nativeData(kind: CollectionKind, members: readonly CollectionMember[]): Uint8Array {
  const header = Buffer.alloc(5, kind === 'hash' ? 0xdf : 0xdd);
  header.writeUInt32BE(members.length, 1);
  const parts = members.flatMap(({ name, value, score }) => {
    if (kind !== 'zset') return [name, value];
    const double = Buffer.alloc(9, 0xcb);
    double.writeDoubleBE(score, 1);
    return [Uint8Array.of(0x92), encodeText(name), double];
  });
  return Buffer.concat([header, ...parts]);
}
