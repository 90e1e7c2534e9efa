/**
 * A row of the session table. Its value is: u32 hash of user and tags, u32 hash of field revisions, u32 head length,
 * head, data. On disk, data over 1 KiB has a separate row.
 */
import type { Address, Row } from '@holdfast/tables';
import { textOf } from '../bytes.ts';
import type { FieldRevision, SessionReads, SessionRecord } from '../types.ts';
import { fieldRangeIn, hasOverflowed, readFieldRevisions, readLegacyFieldRevisions } from './field-history.ts';
import { headAt, headFlags, LABELS_AT, tagsIn, type ViewedBytes } from './record-codec.ts';

const at = { labelsHash: 0, fieldsHash: 4, headBytes: 8 } as const;
/** The offset of the head (the session's encoded metadata) in a row's value. */
export const RECORD_HEAD_AT = 12;
const noFields: readonly FieldRevision[] = [];

/** Looks up how often and when a session was read since its row was written. */
export type ReadsOf = (record: StoredRecord) => SessionReads | undefined;

/**
 * Reads a session's fields directly from its row. A cached row's memory may be reused after the next cache eviction
 * (`RecordStore.freeMemory`).
 */
export class StoredRecord implements SessionRecord {
  readonly id: string;
  readonly idHash: number;
  readonly shard: number;
  readonly address: Address;
  readonly #slab: ViewedBytes;
  readonly #start: number;
  readonly #head: number;
  readonly #hasLegacyFields: boolean;
  #user: string | null | undefined;
  /** Cleared after its first call, whose result is cached in `#laterReads`. */
  #readsOf: ReadsOf | undefined;
  #laterReads: SessionReads | undefined;

  /**
   * @param start the offset of the row's value in `slab`
   * @param hasLegacyFields reads field revisions as state machine versions 1 to 3 do
   */
  constructor(
    id: string,
    idHash: number,
    shard: number,
    address: Address,
    slab: ViewedBytes,
    start: number,
    hasLegacyFields = false,
  ) {
    this.id = id;
    this.idHash = idHash;
    this.shard = shard;
    this.address = address;
    this.#slab = slab;
    this.#start = start;
    this.#hasLegacyFields = hasLegacyFields;
    this.#head = start + RECORD_HEAD_AT;
  }

  /** Makes `accessCount` and `lastAccessedAt` include reads since the last write, which `readsOf` looks up on demand. */
  including(readsOf: ReadsOf | undefined): this {
    this.#readsOf = readsOf;
    return this;
  }

  /** The reads since the row was written. The first call caches them, so call it before their counts change. */
  laterReads(): SessionReads | undefined {
    if (this.#readsOf !== undefined) this.#laterReads = this.#readsOf(this);
    this.#readsOf = undefined;
    return this.#laterReads;
  }

  get storedReads(): SessionReads | undefined {
    if (this.laterReads() === undefined) return undefined;
    const { view } = this.#slab;
    return {
      accessCount: view.getFloat64(this.#head + headAt.accessCount),
      lastAccessedAt: view.getFloat64(this.#head + headAt.lastAccessedAt),
    };
  }

  get createdAt(): number {
    return this.#slab.view.getFloat64(this.#head + headAt.createdAt);
  }

  get lastAccessedAt(): number {
    const stored = this.#slab.view.getFloat64(this.#head + headAt.lastAccessedAt);
    const later = this.laterReads();
    return later === undefined ? stored : Math.max(stored, later.lastAccessedAt);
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
    const stored = this.#slab.view.getFloat64(this.#head + headAt.accessCount);
    const later = this.laterReads();
    return later === undefined ? stored : Math.min(stored + later.accessCount, Number.MAX_SAFE_INTEGER);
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

  get collectionBytes(): number {
    return this.#has(headFlags.collection) ? this.#slab.view.getUint32(this.#head + this.#headBytes() - 4) : 0;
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
      const start = this.#head + LABELS_AT;
      const end = start + view.getUint16(this.#head + headAt.userBytes);
      this.#user = this.#has(headFlags.user) ? textOf(bytes, start, end) : null;
    }
    return this.#user;
  }

  get tags(): readonly string[] {
    return tagsIn(this.#slab, this.#head);
  }

  get fields(): readonly FieldRevision[] {
    const slab = this.#slab;
    if (slab.view.getUint16(this.#head + headAt.fields) === 0) return noFields;
    const range = fieldRangeIn(slab, this.#head, this.#headBytes());
    if (this.#hasLegacyFields && hasOverflowed(slab.view, range)) {
      const rest = [slab.bytes.subarray(range.from, this.#head + this.#headBytes()), this.data];
      const legacy = readLegacyFieldRevisions(Buffer.concat(rest), range.count);
      if (legacy !== undefined) return legacy;
    }
    // Treat malformed field revisions as empty. They then fail to match `fieldsHash` until a field is next written.
    return readFieldRevisions(slab, range) ?? noFields;
  }

  /** A view of the row. Callers must copy it to keep it. */
  get data(): Uint8Array {
    const start = this.#head + this.#headBytes();
    return this.#slab.bytes.subarray(start, start + this.sizeBytes);
  }

  /** Whether `data` is the same memory as this record's data, and not merely equal. */
  isData(data: Uint8Array): boolean {
    const { buffer, byteOffset } = this.#slab.bytes;
    return (
      data.length === this.sizeBytes &&
      data.buffer === buffer &&
      data.byteOffset === byteOffset + this.#head + this.#headBytes()
    );
  }

  /** This is a method because Node.js 20 cannot optimize calls to private getters. */
  #headBytes(): number {
    return this.#slab.view.getUint32(this.#start + at.headBytes);
  }

  #has(flag: number): boolean {
    return (this.#slab.view.getUint8(this.#head + headAt.flags) & flag) !== 0;
  }
}

/** A record that is valid as long as the row's bytes are. Do not use its `data` if that is stored in a separate row. */
export function recordOf({ bytes, view, hash, partition, address, valueAt }: Row, id: string): StoredRecord {
  return new StoredRecord(id, hash, partition, address, { bytes, view }, valueAt);
}

export function writePreface(
  { view }: ViewedBytes,
  start: number,
  record: Pick<SessionRecord, 'labelsHash' | 'fieldsHash'>,
  headBytes: number,
): void {
  view.setUint32(start + at.labelsHash, record.labelsHash);
  view.setUint32(start + at.fieldsHash, record.fieldsHash);
  view.setUint32(start + at.headBytes, headBytes);
}
