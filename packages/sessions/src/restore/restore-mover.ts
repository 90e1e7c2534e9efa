import { Threshold } from '@holdfast/base';
import { isRequestError } from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { ShardCounters } from '../records/shard-counters.ts';
import type { RestorePorts } from './merge-rule.ts';
import { decodeRestoreChunk } from './restore-chunk.ts';
import type { RestoreStaging } from './restore-staging.ts';
import { isMoving, type RestoreState } from './restore-state.ts';
import { RestoreTarget } from './restore-target.ts';

/** A checkpoint is written after this many restored bytes, because a restore may be larger than memory. */
const flushBytes = new Threshold('sessions.restoreFlushBytes', 64 * 1_048_576, [256, 8_192]);

export interface RestoreMoverPorts extends RestorePorts {
  readonly staging: RestoreStaging;
  readonly engine: Engine;
  readonly memory: { freeMemory(): void };
  readonly flush: () => Promise<void>;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Applies the chunks of a blocking restore after its commit, before anything else is applied or read. The progress is
 * part of every checkpoint, so the restore resumes after a crash.
 * @param isStopped checked between chunks; the rest is then applied after the next start
 */
export async function finishRestore(ports: RestoreMoverPorts, isStopped: () => boolean): Promise<void> {
  const { state, contents, staging, yieldTurn } = ports;
  const { restore } = state;
  const { records } = contents.live;
  if (!isMoving(restore)) return;
  if (restore.phase === 'clearing') {
    contents.clearLive();
    state.counters = new ShardCounters(state.counters.shards);
    restore.phase = 'moving';
  }
  // Exclude earlier unflushed changes from `flushBytes`, or a small restore could make requests wait for a checkpoint.
  let earlierBytes = 1.25 * records.dirtyBytes;
  while (restore.phase === 'moving' && !isStopped()) {
    if (restore.moved === restore.chunks) {
      staging.clear(restore.chunks);
      restore.phase = 'done';
      ports.misses.discard(restore.deletedAfter);
      return;
    }
    moveChunk(ports, restore);
    if (flushBytes.isReachedBy(records.dirtyBytes - earlierBytes) && (await tryFlush(ports))) earlierBytes = 0;
    else await yieldTurn();
  }
}

/** False if the disk is nearly full. As with log entries, the changes then stay in memory until there is space. */
async function tryFlush(ports: RestoreMoverPorts): Promise<boolean> {
  try {
    await ports.flush();
    return true;
  } catch (error) {
    if (isRequestError(error) && error.code === 'NO_SPACE') return false;
    throw error;
  }
}

function moveChunk(ports: RestoreMoverPorts, restore: RestoreState): void {
  const { engine, state, staging, memory, hashBytes } = ports;
  memory.freeMemory();
  const chunk = staging.get(restore.moved);
  if (chunk === undefined) throw engine.reportDamage(`chunk ${restore.moved} of a restore is missing`);
  const target = new RestoreTarget(ports, restore, restore.timeMs);
  for (const record of decodeRestoreChunk(chunk, state.counters.shards, hashBytes)) target.add(record);
  restore.moved += 1;
}
