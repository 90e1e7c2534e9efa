/**
 * Measures some keys of each database. A standalone server's SCAN returns keys in the order of their hashes, so the
 * first are a fair sample.
 */
import { limits } from '@holdfast/protocol';
import { slotOf } from '@holdfast/redis/values';
import { KeyNotes } from '../key-notes.ts';
import { PAGE_SIZE } from '../migration.ts';
import type { RedisConnection } from '../redis/connection.ts';
import { scanKeys } from '../redis/scan.ts';
import { tryIdOf } from '../scope.ts';
import { isCollection, measureKeys, type SizedKey } from '../source/key-sizes.ts';
import type { SourceServer } from '../source/topology.ts';
import { type KeyPages, sampleSlots } from './slot-sample.ts';

const KEYS_MAX = 20_000;
/** With a prefix, this many keys are listed from the slots of a Redis Cluster, to find enough that have it. */
const LISTED_KEYS_MAX = 200_000;
const DURATION_MS_MAX = 2_000;
/**
 * Members sampled per collection. The number is small, because Redis's other clients wait while it runs hundreds of
 * pipelined MEMORY USAGE commands.
 */
const MEASURED_MEMBERS = 16;
/** The assumed size of a collection member if MEMORY USAGE is denied. */
const MEMBER_BYTES = 64;
/**
 * The check warns of a BullMQ queue with more finished jobs than this, because one script may have to delete them all.
 * The threshold is only a fifth of the keys that Holdfast lets a script write, because a job can have several keys, and
 * scripts can time out.
 */
export const FINISHED_JOBS_MAX = 5_000;
/** Django's cache puts its own prefix and version before this, and the session's ID after it. */
const DJANGO_CACHED_DB = 'django.contrib.sessions.cached_db';

export type KeyVisitor = (database: number, key: Buffer) => void;

export class KeySample {
  /** Sampled keys that may not be importable, with the reason: `too-large`, `maybe-too-large` or `module`. */
  readonly notes = new KeyNotes();
  readonly backlogs = new KeyNotes();
  measuredKeys = 0;
  /** The number and total size of the keys with the prefix, extrapolated from the sample. */
  keys = 0;
  sizeBytes = 0;
  isComplete = true;
  hasGuessedSizes = false;
  hasDjangoCachedDb = false;
  /** Set if the sample of a Redis Cluster may cover only its lowest slots. */
  mayMissSlots = false;
  readonly #prefix: Buffer;
  readonly #onKey: KeyVisitor | undefined;

  constructor(prefix: Buffer, onKey?: KeyVisitor) {
    this.#prefix = prefix;
    this.#onKey = onKey;
  }

  /** Samples the selected database. @param databases the number of databases, on all servers, that share the sampling limits */
  async add(server: SourceServer, database: number, keyCount: number, databases: number): Promise<void> {
    const { connection, slots } = server;
    const listedMax = Math.ceil((this.#prefix.length === 0 ? KEYS_MAX : LISTED_KEYS_MAX) / databases);
    const bySlot = slots && keyCount > PAGE_SIZE ? await sampleSlots(connection, [...slots], listedMax) : undefined;
    // Filter here instead of with MATCH, because the extrapolation needs the share of keys that have the prefix.
    const { totalKeys, pages }: KeyPages = bySlot ?? {
      totalKeys: keyCount,
      pages: scanKeys(connection, Buffer.alloc(0)),
    };
    // A primary can hold stray keys of another's slot. No client reaches them, and the import skips them.
    const isSelected = (key: Buffer): boolean =>
      key.subarray(0, this.#prefix.length).equals(this.#prefix) && slots?.has(slotOf(key)) !== false;
    const deadlineMs = performance.now() + DURATION_MS_MAX / databases;
    let [scanned, measured, sizeBytes, isCut] = [0, 0, 0, false];
    for await (const page of pages) {
      const keys = page.filter(isSelected);
      sizeBytes += await this.#measure(connection, database, keys);
      for (const key of keys) this.#onKey?.(database, key);
      this.hasDjangoCachedDb ||= keys.some((key) => key.includes(DJANGO_CACHED_DB));
      scanned += page.length;
      measured += keys.length;
      isCut = scanned < totalKeys && (measured >= KEYS_MAX / databases || performance.now() >= deadlineMs);
      if (isCut) break;
    }
    const isPartial = isCut || (bySlot !== undefined && scanned < totalKeys);
    const scale = isPartial ? totalKeys / Math.max(1, scanned) : 1;
    this.isComplete &&= !isPartial;
    this.mayMissSlots ||= isPartial && slots !== undefined && bySlot === undefined;
    this.measuredKeys += measured;
    this.keys += Math.ceil(measured * scale);
    this.sizeBytes += Math.round(sizeBytes * scale);
  }

  async #measure(connection: RedisConnection, database: number, keys: readonly Buffer[]): Promise<number> {
    const sized = await measureKeys(connection, keys, MEASURED_MEMBERS);
    await this.#findFinishedJobs(connection, database, sized);
    let sizeBytes = 0;
    for (const entry of sized) {
      this.hasGuessedSizes ||= !Number.isFinite(entry.bytes);
      if (!Number.isFinite(entry.bytes)) entry.bytes = entry.elements * MEMBER_BYTES;
      this.notes.set(database, entry.key, reasonOf(entry));
      if (!entry.isTooLarge) sizeBytes += entry.key.length + entry.bytes;
    }
    return sizeBytes;
  }

  /**
   * Finds BullMQ queues with too many finished jobs. A sample easily misses a queue's `completed` and `failed` sets, so
   * their names are derived from the many job hashes, named PREFIX:QUEUE:ID.
   */
  async #findFinishedJobs(connection: RedisConnection, database: number, sized: readonly SizedKey[]): Promise<void> {
    const prefixes = sized.flatMap(({ key, type }) => (type === 'hash' && /^.*:/.exec(String(key))?.[0]) || []);
    const sets = [...new Set(prefixes)].flatMap((prefix) => [`${prefix}completed`, `${prefix}failed`]);
    const counts = await connection.pipeline(sets.map((key) => ['ZCARD', key]));
    for (const [i, key] of sets.entries())
      if (Number(counts[i]) > FINISHED_JOBS_MAX) this.backlogs.set(database, key, 'finished-jobs');
  }
}

function reasonOf(entry: SizedKey): string | undefined {
  const { key, type, bytes, elements, isTooLarge } = entry;
  if (isTooLarge || tryIdOf(0, key) === undefined) return 'too-large';
  if (type === 'string' || type === 'none') return undefined;
  if (!isCollection(entry)) return 'module';
  // A collection over this limit may still fit, because Redis's memory usage overstates its size.
  const bytesMax = Math.min(limits.collectionBytesMax, Math.max(1, elements) * limits.valueBytesMax);
  return bytes > bytesMax ? 'maybe-too-large' : undefined;
}
