/**
 * What a salvage keeps of an unfinished restore that the log may go on to commit. An intact upload is kept. Any other is
 * emptied rather than dropped, so that its commit still removes the sessions that it replaced.
 */
import { viewOf } from '../bytes.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import type { RestoreState } from '../restore/restore-state.ts';
import { type ItemBytes, itemKinds } from '../snapshots/snapshot-items.ts';
import type { SessionRecord } from '../types.ts';
import { RosterRepair } from './roster-repair.ts';

export const uploadKinds: readonly number[] = [itemKinds.staged, itemKinds.stagedSession, itemKinds.stagedRoster];

/** A restore that is being applied does not count as intact, because the salvage drops its incomplete collections. */
export async function isUploadIntact(
  { phase, generation, chunks }: RestoreState,
  items: AsyncIterable<ItemBytes> | Iterable<ItemBytes>,
  decode: (item: Uint8Array) => SessionRecord | undefined,
): Promise<boolean> {
  if (phase !== 'staging') return false;
  const counters = new ShardCounters(generation?.counters.shards ?? 1);
  const rosters = new RosterRepair();
  let foundChunks = 0;
  for await (const { kind, payload } of items) {
    if (kind === itemKinds.staged) foundChunks += 1;
    if (kind === itemKinds.stagedRoster) rosters.countRoster(payload);
    if (kind !== itemKinds.stagedSession) continue;
    const record = decode(payload);
    if (record === undefined) return false;
    counters.add(record);
    rosters.countSession(record);
  }
  return generation === null ? foundChunks === chunks : counters.equals(generation.counters) && !rosters.findBroken();
}

/** A blocking restore whose chunks are `emptyChunks`. */
export function emptied(restore: RestoreState): RestoreState {
  return { ...restore, generation: null, collections: restore.collections && { ...restore.collections, checksum: 0 } };
}

export function* emptyChunks({ chunks }: RestoreState): Generator<ItemBytes> {
  for (let number = 0; number < chunks; number += 1) {
    const payload = new Uint8Array(4);
    viewOf(payload).setUint32(0, number);
    yield { kind: itemKinds.staged, payload };
  }
}
