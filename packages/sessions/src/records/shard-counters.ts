/** Per shard: how many sessions, how many bytes, and a running hash that does not depend on their order. */

import type { Answers } from '@holdfast/protocol';
import { finish, mix } from '@holdfast/tables';
import { isHiddenId } from '../bytes.ts';
import { foldNumber as fold } from '../hash.ts';
import type { SessionHead } from './record-codec.ts';

/**
 * The hash of a shard is the sum of its records' hashes, in two lanes of 32 bits: adding and removing a record costs
 * the same however many there are, and equal contents have equal sums in whatever order they came.
 */
export class ShardCounters {
  readonly shards: number;
  readonly sessions: Float64Array;
  readonly bytes: Float64Array;
  readonly #lane1: Uint32Array;
  readonly #lane2: Uint32Array;
  /** Called for every session that is added (1) or removed (-1), but not for internal records. */
  onChange: ((record: SessionHead, sign: 1 | -1) => void) | undefined;
  /** While set, collects the IDs of changed records, including internal ones such as collection pages. */
  changedIds: Set<string> | undefined;

  constructor(shards: number) {
    this.shards = shards;
    this.sessions = new Float64Array(shards);
    this.bytes = new Float64Array(shards);
    this.#lane1 = new Uint32Array(shards);
    this.#lane2 = new Uint32Array(shards);
  }

  add(record: SessionHead): void {
    this.#count(record, 1);
  }

  remove(record: SessionHead): void {
    this.#count(record, -1);
  }

  /** Updates the hash for a session whose access time and count change to these values. */
  accessed(record: SessionHead, lastAccessedAt: number, accessCount: number): void {
    const { shard, idHash } = record;
    this.#countAccess(shard, idHash | 0, fold(record.lastAccessedAt), fold(record.accessCount), -1);
    this.#countAccess(shard, idHash | 0, fold(lastAccessedAt), fold(accessCount), 1);
  }

  #count(record: SessionHead, sign: 1 | -1): void {
    const { shard, sizeBytes, collectionBytes } = record;
    this.changedIds?.add(record.id);
    if (!isHiddenId(record.id)) {
      this.onChange?.(record, sign);
      this.sessions[shard] = (this.sessions[shard] ?? 0) + sign;
      this.bytes[shard] = (this.bytes[shard] ?? 0) + sign * (collectionBytes || sizeBytes);
    }

    // The fields are split between two running hashes, and both feed each 32-bit half of the shard's hash.
    let even = mix(0x9e3779b9, record.idHash);
    let odd = mix(0x3c6ef372, record.dataHash);
    even = mix(even, sizeBytes);
    odd = mix(odd, record.labelsHash);
    even = mix(even, fold(record.createdAt));
    odd = mix(odd, fold(record.ttlMs ?? -1));
    even = mix(even, fold(record.expiresAt ?? -1));
    odd = mix(odd, fold(record.createdRevision));
    even = mix(even, fold(record.revision));
    odd = mix(odd, fold(record.fieldsRevision) ^ record.fieldsHash);
    if (collectionBytes > 0) odd = mix(odd, collectionBytes);
    if (record.lifetimeMs !== null) even = mix(even, fold(record.lifetimeMs));
    this.#lane1[shard] = (this.#lane1[shard] ?? 0) + sign * finish(even + Math.imul(odd, 0x85ebca77));
    this.#lane2[shard] = (this.#lane2[shard] ?? 0) + sign * finish(odd ^ Math.imul(even, 0xc2b2ae3d));
    const { lastAccessedAt, accessCount } = record.storedReads ?? record;
    this.#countAccess(shard, record.idHash | 0, fold(lastAccessedAt), fold(accessCount), sign);
  }

  /**
   * Adds or subtracts a session's read count and time in its shard's hash. They are hashed separately because they
   * change far more often than other fields. All arguments are 32-bit integers, since V8 would box larger numbers.
   */
  #countAccess(shard: number, idHash: number, time: number, count: number, sign: 1 | -1): void {
    const hash = mix(mix(mix(0x517cc1b7, idHash), time), count);
    this.#lane1[shard] = (this.#lane1[shard] ?? 0) + sign * finish(hash);
    this.#lane2[shard] = (this.#lane2[shard] ?? 0) + sign * finish(Math.imul(hash, 0x27d4eb2f) ^ idHash);
  }

  totalSessions(): number {
    return this.sessions.reduce((sum, count) => sum + count, 0);
  }

  totalBytes(): number {
    return this.bytes.reduce((sum, count) => sum + count, 0);
  }

  stats(): Omit<Answers['stats'], 'backendStats' | 'conflictsTotal'> {
    return {
      totalSessions: this.totalSessions(),
      totalSizeBytes: this.totalBytes(),
      shardDistribution: Object.fromEntries(Array.from(this.sessions, (count, shard) => [String(shard), count])),
    };
  }

  /** Combines all shards' hashes into 32 bits. */
  digest(): number {
    let hash = 0;
    for (let shard = 0; shard < this.shards; shard++) {
      hash = mix(mix(hash, this.#lane1[shard] ?? 0), this.#lane2[shard] ?? 0);
    }
    return finish(hash);
  }

  /** Sixteen hexadecimal digits per shard. */
  hashes(): string[] {
    return Array.from(this.#lane1, (lane1, shard) => hex(lane1) + hex(this.#lane2[shard] ?? 0));
  }

  /** The stored form: four numbers per shard. */
  export(): number[] {
    return Array.from(this.sessions, (sessions, shard) => [
      sessions,
      this.bytes[shard] ?? 0,
      this.#lane1[shard] ?? 0,
      this.#lane2[shard] ?? 0,
    ]).flat();
  }

  static import(numbers: readonly number[]): ShardCounters {
    const counters = new ShardCounters(numbers.length / 4);
    for (let shard = 0; shard < counters.shards; shard++) {
      counters.sessions[shard] = numbers[shard * 4] ?? 0;
      counters.bytes[shard] = numbers[shard * 4 + 1] ?? 0;
      counters.#lane1[shard] = numbers[shard * 4 + 2] ?? 0;
      counters.#lane2[shard] = numbers[shard * 4 + 3] ?? 0;
    }
    return counters;
  }

  equals(other: ShardCounters): boolean {
    const theirs = other.export();
    const ours = this.export();
    return ours.length === theirs.length && ours.every((number, i) => number === theirs[i]);
  }
}

function hex(word: number): string {
  return word.toString(16).padStart(8, '0');
}
