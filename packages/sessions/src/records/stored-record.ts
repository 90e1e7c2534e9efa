/**
 * A session in memory: the value of an entry, whose key is the id. Its bytes are u32 hash of labels, u32 hash of fields,
 * u32 bytes of the head, what is known of the engine (see `engine-knowledge.ts`), and then what the engine gets: head and
 * data.
 */
import { textOf } from '../bytes.ts';
import type { Place, Slab } from '../memory/heap.ts';
import type { FieldRevision, SessionRecord } from '../types.ts';
import { fieldsIn, headAt, headFlags, isApart, labelsAt, tagsIn } from './record-codec.ts';

const at = { labelsHash: 0, fieldsHash: 4, headBytes: 8 } as const;
/** Where the value of the entry has what is known of the engine. */
export const knowledgeAt = 12;
/** Where the head begins. */
export const recordHeadAt = 28;

/** Reads a session where it lies. Good until the next entry is applied: then its place may hold another. */
export class StoredRecord implements SessionRecord {
  readonly id: string;
  readonly idHash: number;
  readonly shard: number;
  readonly place: Place;
  readonly #slab: Slab;
  readonly #start: number;
  readonly #head: number;
  #user: string | null | undefined;

  /** @param start of the entry's value */
  constructor(id: string, idHash: number, shard: number, place: Place, slab: Slab, start: number) {
    this.id = id;
    this.idHash = idHash;
    this.shard = shard;
    this.place = place;
    this.#slab = slab;
    this.#start = start;
    this.#head = start + recordHeadAt;
  }

  get createdAt(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.createdAt);
  }

  get lastAccessedAt(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.lastAccessedAt);
  }

  get expiresAt(): number | null {
    return this.#has(headFlags.expires) ? this.#slab.view.getFloat64(this.#head + headAt.expiresAt) : null;
  }

  get ttlMs(): number | null {
    return this.#has(headFlags.ttl) ? this.#slab.view.getFloat64(this.#head + headAt.ttlMs) : null;
  }

  get lifetimeMs(): number | null {
    return this.#has(headFlags.lifetime) ? this.#slab.view.getFloat64(this.#head + headAt.lifetimeMs) : null;
  }

  get accessCount(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.accessCount);
  }

  get createdRevision(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.createdRevision);
  }

  get revision(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.revision);
  }

  get fieldsRevision(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.fieldsRevision);
  }

  get sizeBytes(): number {
    return this.#slab.view.getUint32(this.#head + headAt.sizeBytes);
  }

  get dataHash(): number {
    return this.#slab.view.getUint32(this.#head + headAt.dataHash);
  }

  get labelsHash(): number {
    return this.#slab.view.getUint32(this.#start + at.labelsHash);
  }

  get fieldsHash(): number {
    return this.#slab.view.getUint32(this.#start + at.fieldsHash);
  }

  get user(): string | null {
    if (this.#user === undefined) {
      const { bytes, view } = this.#slab;
      const start = this.#head + labelsAt;
      const end = start + view.getUint16(this.#head + headAt.userBytes);
      this.#user = this.#has(headFlags.user) ? textOf(bytes, start, end) : null;
    }
    return this.#user;
  }

  get tags(): readonly string[] {
    return tagsIn(this.#slab, this.#head);
  }

  get fields(): readonly FieldRevision[] {
    return fieldsIn(this.#slab, this.#head);
  }

  /** A view: who keeps it makes a copy. */
  get data(): Uint8Array {
    const start = this.#head + this.#headBytes();
    return this.#slab.bytes.subarray(start, start + this.sizeBytes);
  }

  /** What the engine gets under the key of the session; a view. */
  get value(): Uint8Array {
    const end = this.#head + this.#headBytes() + (isApart(this) ? 0 : this.sizeBytes);
    return this.#slab.bytes.subarray(this.#head, end);
  }

  /** Whether these bytes are its data, and not only equal to it. */
  isData(data: Uint8Array): boolean {
    const { buffer, byteOffset } = this.#slab.bytes;
    return data.buffer === buffer && data.byteOffset === byteOffset + this.#head + this.#headBytes();
  }

  /** No getter: a private one leaves compiled code at every use in Node.js 20. */
  #headBytes(): number {
    return this.#slab.view.getUint32(this.#start + at.headBytes);
  }

  #has(flag: number): boolean {
    return (this.#slab.view.getUint8(this.#head + headAt.flags) & flag) !== 0;
  }
}

/** What stands before the knowledge. */
export function writePreface({ view }: Slab, start: number, record: SessionRecord, headBytes: number): void {
  view.setUint32(start + at.labelsHash, record.labelsHash);
  view.setUint32(start + at.fieldsHash, record.fieldsHash);
  view.setUint32(start + at.headBytes, headBytes);
}
