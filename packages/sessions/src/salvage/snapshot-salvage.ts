/**
 * Makes a consistent snapshot from a damaged state. It drops each record that does not decode and each collection that
 * fails its audit, and rebuilds the counters and the per-user indexes.
 */

import { viewOf } from '@holdfast/base';
import { encodeArray } from '@holdfast/protocol';
import { isHiddenId, textOf } from '../bytes.ts';
import { type HashBytes, hashId } from '../hash.ts';
import { decodeState, encodeState, type MachineState } from '../machine-state.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import { CollectionCheck } from '../restore/collection-check.ts';
import type { RestoreState } from '../restore/restore-state.ts';
import { SnapshotItemWriter } from '../snapshots/snapshot-item-writer.ts';
import {
  CHUNK_BYTES_MAX,
  damagedSnapshot,
  decodeSessionItem,
  type ItemBytes,
  itemKinds,
} from '../snapshots/snapshot-items.ts';
import { encodePreamble, preambles } from '../snapshots/snapshot-preamble.ts';
import { verifiedItems } from '../snapshots/verified-items.ts';
import type { SessionRecord } from '../types.ts';
import type { Checkpoint } from './checkpoint-reader.ts';
import { withSoundFields } from './field-repair.ts';
import type { UnreadableRange } from './readable-segments.ts';
import { unlessDamaged } from './unless-damaged.ts';
import { UserIndexRepair } from './user-index-repair.ts';

export interface DroppedSession {
  readonly id: string;
  readonly problem: string;
}

export interface Salvage {
  /** The lost sessions and Redis keys whose IDs are known. */
  readonly dropped: readonly DroppedSession[];
  /** The number of lost sessions whose IDs are unknown. They were in `ranges`. */
  readonly unidentified: number;
  readonly ranges: readonly UnreadableRange[];
  /** The `hashId` of every lost record. Undefined if some are unknown. */
  readonly lostHashes: ReadonlySet<number> | undefined;
  readonly lostBytes: number;
  /**
   * Whether collection pages or their cleanup jobs were dropped. Even for a deleted collection, this changes how many
   * `reclaim` commands increment the revision.
   */
  readonly hasDroppedPages: boolean;
  /** The IDs of lost sessions, for each user whose index was rebuilt. */
  readonly lostIdsByUser: ReadonlyMap<string, readonly string[]>;
  /** Whether `lostIdsByUser` has every lost session that had a user. */
  readonly areUsersKnown: boolean;
  /** The users whose rebuilt index is known to differ from the lost one at most in its order. */
  readonly fullyTrackedUsers: ReadonlySet<string>;
  /** The number of lost tombstones and other records of deletions. */
  readonly tombstones: number;
  /** The number of lost records of clients, events, restores and read counts. */
  readonly systemRecords: number;
  /**
   * The clients with readable deduplication records, except in `spilledClients`. Undefined if no client table is
   * damaged.
   */
  readonly survivingClients?: ReadonlySet<string> | undefined;
  /** An unfinished restore, which is dropped. */
  readonly restore: RestoreState | undefined;
  /** Streams the repaired snapshot. Each call reads the damaged source again. */
  readonly chunks: () => AsyncIterable<Uint8Array>;
}

/** The reason to drop a readable session, if there is one. */
type Unwanted = (record: SessionRecord) => string | undefined;

/** Every call must return the same items in the same order. */
type ReadItems = () => AsyncIterable<ItemBytes> | Iterable<ItemBytes>;

const systemTables = ['system', 'spilledClients', 'accesses'] as const;
const rewrittenKinds: readonly number[] = [
  itemKinds.state,
  itemKinds.staged,
  itemKinds.stagedSession,
  itemKinds.stagedUserIndex,
];
export const UNREADABLE = 'its record is in a damaged block';

export function hasLostSessions({ lostHashes }: Salvage): boolean {
  return lostHashes?.size !== 0;
}

/** `id` must be absent from the salvaged state. */
export function mayBeLost({ lostHashes }: Salvage, id: string): boolean {
  return lostHashes?.has(hashId(id)) ?? true;
}

/**
 * @param read the chunks of a snapshot, which is read several times
 * @throws {RequestError} CORRUPT or VALIDATION if the snapshot itself is unreadable; UPGRADE_REQUIRED
 */
export async function salvageSnapshot(read: () => AsyncIterable<Uint8Array>, hashBytes: HashBytes): Promise<Salvage> {
  const items = () => verifiedItems(preambles.state, read(), hashBytes);
  for await (const { kind, payload } of items()) {
    if (kind === itemKinds.state) return salvage(decodeState(payload), items, hashBytes);
  }
  throw damagedSnapshot('the state record is missing');
}

export async function salvageCheckpoint(
  checkpoint: Checkpoint,
  hashBytes: HashBytes,
  unwanted?: Unwanted,
): Promise<Salvage> {
  const problems = new Map([...checkpoint.lostIds()].map((id) => [id, UNREADABLE]));
  const { rowBytes } = checkpoint.damageOf('userIndexes');
  const salvaged = await salvage(checkpoint.state, () => checkpoint.items(), hashBytes, unwanted, problems, rowBytes);
  const { ranges, hashes, hasUnknownHashes } = checkpoint.damageOf('sessions');
  const areHashesKnown = !hasUnknownHashes && (hashes.size > 0 || salvaged.unidentified === 0);
  const droppedHashes = salvaged.dropped.map(({ id }) => hashId(id));
  return {
    ...salvaged,
    ranges,
    lostHashes: areHashesKnown ? new Set([...droppedHashes, ...hashes]) : undefined,
    areUsersKnown: salvaged.areUsersKnown && !checkpoint.damageOf('userIndexes').isFound,
    tombstones: checkpoint.damageOf('tombstones').rows + checkpoint.damageOf('misses').rows,
    systemRecords: systemTables.reduce((sum, table) => sum + checkpoint.damageOf(table).rows, 0),
    survivingClients: checkpoint.survivingClients(),
  };
}

/**
 * @param problems the reason for each dropped session, by ID. This function adds to it.
 * @param lostIndexBytes the sizes of the lost per-user indexes, by key hash
 */
async function salvage(
  state: MachineState,
  read: ReadItems,
  hashBytes: HashBytes,
  unwanted?: Unwanted,
  problems = new Map<string, string>(),
  lostIndexBytes?: ReadonlyMap<number, number | null>,
): Promise<Salvage> {
  const { shards } = state.counters;
  const decode = (item: Uint8Array) => unlessDamaged(() => decodeSessionItem(item, shards, hashBytes));
  /** The positions in the source of the items to leave out. */
  const omitted = new Set<number>();
  /** Reads the source. A visitor returns true to omit an item. */
  const visit = async (
    onSession: (record: SessionRecord | undefined, item: Uint8Array) => unknown,
    onUserIndex: (item: Uint8Array) => unknown = () => false,
  ): Promise<void> => {
    let position = 0;
    for await (const { kind, payload } of read()) {
      position += 1;
      if (kind === itemKinds.run) throw damagedSnapshot('it holds blocks, which can only be installed whole');
      if (omitted.has(position)) continue;
      if (kind === itemKinds.session && onSession(decode(withSoundFields(payload, decode)), payload) === true)
        omitted.add(position);
      if (kind === itemKinds.userIndex && onUserIndex(payload) === true) omitted.add(position);
    }
  };
  let hasDroppedPages = false;
  const drop = (id: string, problem: string): true => {
    if (isHiddenId(id)) hasDroppedPages = true;
    else problems.set(id, problem);
    return true;
  };

  const collections = new CollectionCheck();
  do
    await visit((record, item) => {
      if (record === undefined) return drop(idOfItem(item), 'its record is damaged');
      const problem = isHiddenId(record.id) ? undefined : unwanted?.(record);
      return problem === undefined ? collections.add(record) : drop(record.id, problem);
    });
  while (collections.endPass());
  const counters = new ShardCounters(shards);
  const userIndexes = new UserIndexRepair();
  await visit(
    (record) => {
      if (record === undefined) throw damagedSnapshot('it changed while it was read');
      const problem = collections.problemOf(record);
      if (problem !== undefined) return drop(record.id, problem);
      counters.add(record);
      return userIndexes.countSession(record);
    },
    (item) => userIndexes.countIndex(item),
  );
  if (userIndexes.findBroken()) {
    await visit(
      (record) => record && userIndexes.collectSession(record),
      (item) => userIndexes.collectIndex(item),
    );
  }
  const missing = state.counters.totalSessions() - counters.totalSessions();
  const lostIdsByUser = userIndexes.missingIds();
  const listedIds = missing > problems.size ? [...lostIdsByUser.values()].flat() : [];
  for (const id of listedIds) if (!problems.has(id)) drop(id, UNREADABLE);

  const restore = state.restore !== null && state.restore.phase !== 'done' ? state.restore : undefined;
  const misses = { ...state.misses, recheckFrom: null };
  const salvaged = { ...state, counters, misses, restore: restore === undefined ? state.restore : null };
  async function* chunks(): AsyncGenerator<Uint8Array> {
    const writer = new SnapshotItemWriter(hashBytes);
    writer.add(itemKinds.preamble, encodePreamble(preambles.state, state.version));
    writer.add(itemKinds.state, encodeState(salvaged));
    let [position, bufferedBytes] = [0, 0];
    for await (const { kind, payload } of read()) {
      position += 1;
      if (omitted.has(position) || rewrittenKinds.includes(kind)) continue;
      writer.add(kind, kind === itemKinds.session ? withSoundFields(payload, decode) : payload);
      bufferedBytes += payload.length;
      if (bufferedBytes < CHUNK_BYTES_MAX) continue;
      bufferedBytes = 0;
      yield* writer.takeChunks();
    }
    for (const item of userIndexes.rebuiltItems()) writer.add(itemKinds.userIndex, item);
    writer.add(itemKinds.trailer, encodeArray([writer.hash, ...counters.export()]));
    yield* writer.takeChunks(true);
  }
  return {
    dropped: [...problems].map(([id, problem]) => ({ id, problem })),
    unidentified: Math.max(0, missing - problems.size),
    ranges: [],
    lostHashes: missing > problems.size ? undefined : new Set([...problems.keys()].map((id) => hashId(id))),
    lostBytes: state.counters.totalBytes() - counters.totalBytes(),
    hasDroppedPages,
    lostIdsByUser,
    areUsersKnown: !userIndexes.hasUntracked,
    fullyTrackedUsers: missing === 0 ? userIndexes.fullyTrackedUsers(lostIndexBytes) : new Set(),
    tombstones: 0,
    systemRecords: 0,
    restore,
    chunks,
  };
}

function idOfItem(item: Uint8Array): string {
  return textOf(item, 6, 6 + viewOf(item).getUint16(0));
}
