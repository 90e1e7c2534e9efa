import { type Collection, type CollectionMember, limits, type MemberChange } from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { TOO_LONG } from '../execution/problems.ts';

/** The size limit of a member's name or value, including its MessagePack header. */
const PART_BYTES_MAX = limits.valueBytesMax + 5;
/** Hashes and sets up to this size are returned in insertion order. Redis keeps that order only for smaller ones. */
const ORDERED_MEMBERS_MAX = 1_024;

/** A collection that is stored in pages, with its changes that have yet to enter the Raft log. */
export class PagedValue {
  readonly collection: Collection;
  /** The ID of the key that the collection was read from, or null if it is new. */
  readonly source: string | null;
  readonly changes: MemberChange[] = [];

  constructor(collection: Collection, source: string | null) {
    this.collection = collection;
    this.source = source;
  }

  get size(): number {
    return this.collection.size;
  }

  /** @throws {Abort} past a limit */
  apply(change: MemberChange): void {
    const { collection } = this;
    collection.apply(checkChange(change));
    this.changes.push(change);
    if (collection.size <= limits.collectionMembersMax && collection.sizeBytes <= limits.collectionBytesMax) return;
    throw new Abort(
      `ERR a ${collection.kind} is limited to ${limits.collectionMembersMax} members and ${limits.collectionBytesMax} bytes, and nothing was written: split it over several keys`,
    );
  }

  /** All members. A hash or set is in insertion order unless it exceeds `sortedMax` members or `commandBytesMax`. */
  members(sortedMax = ORDERED_MEMBERS_MAX): Iterable<CollectionMember> {
    const { kind, size, sizeBytes } = this.collection;
    const members = this.collection.range(0, size);
    if ((kind !== 'hash' && kind !== 'set') || size > sortedMax || sizeBytes > limits.commandBytesMax) return members;
    // The scores count the insertions. Using them as indexes normally sorts the members, and `sort` then takes one pass.
    const [byScore, tied]: [CollectionMember[], CollectionMember[]] = [[], []];
    for (const member of members) {
      if (byScore[member.score] === undefined) byScore[member.score] = member;
      else tied.push(member);
    }
    return Object.values(byScore)
      .concat(tied)
      .sort((left, right) => left.score - right.score);
  }
}

/** @throws {Abort} for a name or value that is too long */
export function checkChange(change: MemberChange): MemberChange {
  if (change.type === 'put' && change.name.length > PART_BYTES_MAX) throw new Abort(TOO_LONG);
  if ('value' in change && change.value.length > PART_BYTES_MAX) throw new Abort(TOO_LONG);
  return change;
}
