import { type Entries, marks } from '../memory/entries.ts';
import type { Place } from '../memory/heap.ts';
import { indexedAfter, type KnownToEngine } from './engine-writes.ts';
import { headAt, headFlags, isApart, labelsAt, labelsEnd } from './record-codec.ts';
import { knowledgeAt, recordHeadAt, StoredRecord } from './stored-record.ts';

/** In the value of an entry: f64 time in the expiry index (NaN: none), u32 place of labels, u32 bits. */
const at = { indexedMs: knowledgeAt, labels: knowledgeAt + 8, bits: knowledgeAt + 12 } as const;

const bits = {
  /** The engine has the session. */
  stored: 1,
  /** It has data under a key of its own. */
  data: 2,
  /** That data is the session's. */
  sameData: 4,
  /** User and tags are the session's. Else they stand in the entry named by the place of labels; 0: there are none. */
  sameLabels: 8,
  /** See `KnownToEngine.isIndexedTooEarly`. */
  indexedTooEarly: 16,
} as const;

/**
 * What the engine tells of sessions that changed since, in the entries of the changes themselves: from it follows which
 * keys of the indexes must go.
 */
export class EngineKnowledge {
  readonly #entries: Entries;

  constructor(entries: Entries) {
    this.#entries = entries;
  }

  isStored(place: Place): boolean {
    return (this.#numberAt(place, at.bits) & bits.stored) !== 0;
  }

  /** The session was read from the engine. An index that tells an earlier time is found in its time. */
  setRead(place: Place, expiresAt: number | null): void {
    this.#set(place, expiresAt ?? Number.NaN, 0, 0);
  }

  /** The index tells this time, and the session ends later or never. */
  setIndexedTooEarly(place: Place, indexedMs: number): void {
    const { view } = this.#entries.slabOf(place);
    view.setFloat64(this.#entries.valueAt(place) + at.indexedMs, indexedMs);
    view.setUint32(this.#entries.valueAt(place) + at.bits, this.#numberAt(place, at.bits) | bits.indexedTooEarly);
  }

  /** The engine has never heard of this session. */
  setNone(place: Place): void {
    this.#set(place, Number.NaN, 0, 0);
  }

  /**
   * @param by takes the place of `place`
   * @param isWritten the engine has what `place` says, or will soon; else it has what `place` knows of it
   * @param hasSameData the data of both is the same
   */
  inherit(by: Place, place: Place, isWritten: boolean, hasSameData: boolean): void {
    const entries = this.#entries;
    if (!isWritten) {
      const known = this.#numberAt(place, at.bits);
      const kept = known & ~(bits.sameLabels | (hasSameData ? 0 : bits.sameData));
      const indexedMs = this.#indexedMs(place);
      if ((known & bits.sameLabels) === 0) this.#set(by, indexedMs, this.#numberAt(place, at.labels), kept);
      else this.#setLabels(by, place, indexedMs, kept);
      return;
    }
    // A write that has not come to them yet still sees them.
    this.#retireLabels(place);
    if (entries.hasMark(place, marks.gone)) {
      // Until the write is done the engine still has it: should the new one go too, that must be remembered.
      this.#set(by, Number.NaN, 0, bits.stored);
      return;
    }
    const record = this.#recordAt(place);
    const dataBits = isApart(record) ? bits.data | (hasSameData ? bits.sameData : 0) : 0;
    // One that is being written knows what is true before.
    const isWriting = entries.hasMark(place, marks.changed);
    const indexedMs = isWriting ? this.#indexedAfter(place) : this.#indexedMs(place);
    this.#setLabels(by, place, indexedMs, bits.stored | dataBits);
  }

  /** Of a changed entry. */
  read(place: Place): KnownToEngine {
    const indexedMs = this.#indexedMs(place);
    const known = this.#numberAt(place, at.bits);
    const labels = (known & bits.sameLabels) === 0 ? this.#numberAt(place, at.labels) : place;
    const { user, tags } = labels === 0 ? { user: null, tags: [] } : this.#recordAt(labels);
    return {
      indexedMs: Number.isNaN(indexedMs) ? null : indexedMs,
      isIndexedTooEarly: (known & bits.indexedTooEarly) !== 0,
      user,
      tags,
      hasData: (known & bits.data) !== 0,
      hasSameData: (known & bits.sameData) !== 0,
    };
  }

  /** Nothing is to be done about data under a key of its own. @param record what lies at `place`, unless it is gone */
  hasDataOf(place: Place, record: StoredRecord | undefined): boolean {
    const known = this.#numberAt(place, at.bits);
    return record !== undefined && isApart(record) ? (known & bits.sameData) !== 0 : (known & bits.data) === 0;
  }

  /** The indexes certainly stay as they are. */
  hasIndexesOf(place: Place, record: StoredRecord | undefined): boolean {
    if (record === undefined || (this.#numberAt(place, at.bits) & bits.sameLabels) === 0) return false;
    return Object.is(this.#indexedAfter(place), this.#indexedMs(place));
  }

  /** The engine has this entry now. */
  setWritten(place: Place): void {
    const indexedMs = this.#entries.hasMark(place, marks.gone) ? Number.NaN : this.#indexedAfter(place);
    this.#retireLabels(place);
    this.#set(place, indexedMs, 0, 0);
  }

  #retireLabels(place: Place): void {
    const labels = this.#numberAt(place, at.labels);
    if (labels !== 0) this.#entries.retire(labels);
  }

  #indexedMs(place: Place): number {
    return this.#entries.slabOf(place).view.getFloat64(this.#entries.valueAt(place) + at.indexedMs);
  }

  /** What the index tells once an entry is written. */
  #indexedAfter(place: Place): number {
    const indexedMs = this.#indexedMs(place);
    const isIndexedTooEarly = (this.#numberAt(place, at.bits) & bits.indexedTooEarly) !== 0;
    const known = { indexedMs: Number.isNaN(indexedMs) ? null : indexedMs, isIndexedTooEarly };
    return indexedAfter(known, this.#recordAt(place).expiresAt) ?? Number.NaN;
  }

  /** Notes that the engine has the labels of `place`, whatever `by` has. */
  #setLabels(by: Place, place: Place, indexedMs: number, known: number): void {
    if (!this.#entries.hasMark(by, marks.gone) && this.#hasEqualLabels(by, place)) {
      this.#set(by, indexedMs, 0, known | bits.sameLabels);
    } else this.#set(by, indexedMs, this.#labelsOf(place), known);
  }

  #set(place: Place, indexedMs: number, labels: Place, known: number): void {
    const { view } = this.#entries.slabOf(place);
    const start = this.#entries.valueAt(place);
    view.setFloat64(start + at.indexedMs, indexedMs);
    view.setUint32(start + at.labels, labels);
    view.setUint32(start + at.bits, known);
  }

  /** An entry of its own with the user and the tags of a session; 0 when it has none. */
  #labelsOf(place: Place): Place {
    const entries = this.#entries;
    const slab = entries.slabOf(place);
    const head = entries.valueAt(place) + recordHeadAt;
    const headBytes = labelsEnd(slab, head) - head;
    if (headBytes === labelsAt) return 0;
    const labels = entries.make(0, slab.bytes, 0, recordHeadAt + headBytes);
    entries.mark(labels, marks.loose);
    const target = entries.valueAt(labels) + recordHeadAt;
    entries.slabOf(labels).bytes.set(slab.bytes.subarray(head, head + headBytes), target);
    return labels;
  }

  #hasEqualLabels(one: Place, other: Place): boolean {
    const left = this.#entries.slabOf(one);
    const right = this.#entries.slabOf(other);
    const leftHead = this.#entries.valueAt(one) + recordHeadAt;
    const rightHead = this.#entries.valueAt(other) + recordHeadAt;
    const length = labelsEnd(left, leftHead) - leftHead;
    if (length !== labelsEnd(right, rightHead) - rightHead) return false;
    const isSame = (at: number) => left.bytes[leftHead + at] === right.bytes[rightHead + at];
    const hasUser = (flags: number | undefined) => (flags ?? 0) & headFlags.user;
    if (hasUser(left.bytes[leftHead + headAt.flags]) !== hasUser(right.bytes[rightHead + headAt.flags])) return false;
    if (!isSame(headAt.tags) || !isSame(headAt.userBytes) || !isSame(headAt.userBytes + 1)) return false;
    for (let i = labelsAt; i < length; i += 1) if (!isSame(i)) return false;
    return true;
  }

  #recordAt(place: Place): StoredRecord {
    return new StoredRecord('', 0, 0, place, this.#entries.slabOf(place), this.#entries.valueAt(place));
  }

  #numberAt(place: Place, offset: number): number {
    return this.#entries.slabOf(place).view.getUint32(this.#entries.valueAt(place) + offset);
  }
}
